// SPDX-License-Identifier: GPL-2.0-only
// api.mjs HOST PORT ORIGIN: an Express application whose sessions are in its own memory. It shares
// only /api with ORIGIN.
import { createRequire } from "node:module";
import session from "express-session";
import helmet from "helmet";

// Only require() finds Debian's packages, through $NODE_PATH.
const [cors, express] = ["cors", "express"].map(name => createRequire("/")(name));
const [host, port, origin] = process.argv.slice(2);
const app = express();

app.use(helmet());
app.use("/api", cors({ origin, credentials: true }));
app.use(session({ secret: "secret", resave: false, saveUninitialized: false }));

app.put("/api/cart", express.json(), (request, response) => {
	request.session.cart = [...request.session.cart ?? [], request.body.item];
	response.json({ port: Number(port), cart: request.session.cart });
});
app.post("/login", express.urlencoded(), (request, response) => {
	request.session.user = request.body.user;
	response.redirect(303, "/account");
});
app.get("/account", (request, response) => response.type("text").send(request.session.user ?? "nobody"));
app.get("/port", (request, response) => response.json(Number(port)));
app.listen(Number(port), host);
