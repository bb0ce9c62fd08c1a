// SPDX-License-Identifier: GPL-2.0-only
// chat.mjs HOST PORT: a Socket.IO server with default settings. It knows only its own clients.
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { Server } from "socket.io";

// Only require() finds Debian's packages, through $NODE_PATH.
const express = createRequire("/")("express");
const [host, port] = process.argv.slice(2);
const app = express();
const server = createServer(app);

// Without the link, the browser's request for an icon would race with the handshake for the cookie.
app.get("/", (request, response) =>
	response.send("<link rel=icon href=data:,><script src='/socket.io/socket.io.js'></script>"));
app.get("/port", (request, response) => response.json(Number(port)));
new Server(server).on("connection", socket => {
	socket.on("echo", (data, reply) => reply(data));
	socket.on("count", end => {
		for (let n = 0; n < end; n++)
			socket.emit("number", n);
		socket.emit("counted");
	});
});
server.listen(Number(port), host);
