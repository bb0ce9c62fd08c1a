// SPDX-License-Identifier: GPL-2.0-or-later
// A chat in C++. "chat RING NAME [ROOM]" sends each line of stdin to the others in that room, on
// all hosts. A room is a topic, which web/chat.html uses too.
#include <cstdlib>
#include <iostream>
#include <thread>

#include <dmring.hpp>

// Runs no destructors, because the other thread may still use the ring
[[noreturn]] static void fail(const char *message)
{
	std::cerr << "chat: " << message << '\n';
	std::quick_exit(1);
}

static void send_line(dmr::ring &ring, const std::string &topic, const std::string &line)
{
	try {
		ring.publish(topic, line);
	} catch (const dmr::error &e) {
		if (e.code().value() != ECONNRESET)
			throw;
		std::cerr << e.what() << '\n';	// earlier lines may be lost; this one was not sent
		ring.publish(topic, line);
	}
}

// Runs in a second thread: any thread may send while one reads
static void send_input(dmr::ring &ring, const std::string &topic, const std::string &name)
{
	try {
		for (std::string line; std::getline(std::cin, line);)
			send_line(ring, topic, name + ": " + line);
		ring.drain(std::chrono::seconds(10));
	} catch (const dmr::error &e) {
		fail(e.what());
	}
}

// Returns false when the input has ended, and every host has its lines
static bool print_next(dmr::ring &ring)
{
	try {
		dmr::message m = ring.next();

		if (!m)
			return false;

		std::cout << m.text() << std::endl;
		if (!std::cout)
			fail("cannot write to stdout");
	} catch (const dmr::error &e) {
		if (e.code().value() != EOVERFLOW)
			fail(e.what());
		std::cerr << e.what() << '\n';	// a gap
	}
	return true;
}

int main(int argc, char **argv)
{
	if (argc != 3 && argc != 4) {
		std::cerr << "usage: chat RING NAME [ROOM]\n";
		return 2;
	}

	try {
		std::string topic = std::string("chat.") + (argc == 4 ? argv[3] : "lobby");
		dmr::ring ring(argv[1], DMRING_NO_ECHO);

		ring.subscribe(topic);
		std::thread input(send_input, std::ref(ring), topic, argv[2]);

		while (print_next(ring))
			;
		input.join();
		return 0;
	} catch (const dmr::error &e) {
		fail(e.what());
	}
}
