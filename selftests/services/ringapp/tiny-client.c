// SPDX-License-Identifier: GPL-2.0-only
/*
 * tiny-client FIRST STEP END: an HTTP client that requests /fleet/storm/NUMBER from the gateway.
 * Every fifth number uses POST. It prints "METHOD /NUMBER STATUS BODY" for each request.
 */
#include <err.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LENGTH	"Content-Length: "

static void ask(FILE *gateway, int number)
{
	const char *method = number % 5 ? "GET" : "POST";
	char line[1024];
	size_t len = 0;
	int status;

	dprintf(fileno(gateway), "%s /fleet/storm/%d HTTP/1.1\r\nHost: x\r\n\r\n", method, number);
	if (fscanf(gateway, "HTTP/1.1 %d", &status) != 1)
		errx(1, "request %d: no response", number);
	while (fgets(line, sizeof(line), gateway) && line[0] != '\r')
		if (!strncmp(line, LENGTH, strlen(LENGTH)))
			len = atoi(line + strlen(LENGTH));
	if (len > sizeof(line) || fread(line, len, 1, gateway) != 1)
		errx(1, "request %d: incomplete body", number);
	printf("%s /%d %d %.*s", method, number, status, (int)len, line);
}

int main(int argc, char **argv)
{
	struct sockaddr_in addr = {
		.sin_family = AF_INET, .sin_port = htons(7780), .sin_addr = { htonl(INADDR_LOOPBACK) },
	};
	FILE *gateway = fdopen(socket(AF_INET, SOCK_STREAM, 0), "r");
	int number;

	if (argc != 4)
		errx(2, "usage: tiny-client FIRST STEP END");
	if (!gateway || connect(fileno(gateway), (void *)&addr, sizeof(addr)))
		err(1, "cannot connect to the gateway");
	for (number = atoi(argv[1]); number < atoi(argv[3]); number += atoi(argv[2]))
		ask(gateway, number);
	return 0;
}
