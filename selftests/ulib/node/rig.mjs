// SPDX-License-Identifier: GPL-2.0-only
// Gives each test a dmring-host with the ring "news", connections, programs and the package's log.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { test as nodeTest } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect } from 'dmring';

const TIMEOUT_MS = 120_000;
export const TOP = fileURLToPath(new URL('../../..', import.meta.url));

export async function until(condition) {
	for (const end = Date.now() + TIMEOUT_MS; !await condition(); await sleep(5)) {
		if (Date.now() > end)
			throw new Error(`timed out: ${condition}`);
	}
}

/** A promise that has the method open() */
export function gate() {
	let open;

	return Object.assign(new Promise((resolve) => { open = resolve; }), { open });
}

export const ringctl = (words) => promisify(execFile)(`${TOP}/ctl/ringctl`, words.split(' '));

let files = 0;

class Rig {
	log = [];
	logger = {
		warn: (text) => this.log.push(text),
		error: (text, error) => this.log.push(`${text} ${error?.message}`),
	};
	#rings = [];
	#children = [];

	#spawn(program, args, stdio) {
		const child = spawn(program, args, { stdio });

		this.#children.push(child);
		child.ended = once(child, 'exit').then(([status, signal]) => signal ?? status);
		return child;
	}

	async startDaemon() {
		const { DMRING_HOST, DMRING_HOST_PROGRAM } = process.env;
		const output = openSync('/run/native/logs/node', 'a');

		this.daemon = this.#spawn(DMRING_HOST_PROGRAM, ['serve', DMRING_HOST],
			['ignore', output, output]);
		await until(() => ringctl('ring add news').catch(() => false));
	}

	async stopDaemon() {
		this.daemon.kill('SIGSTOP');
		await until(() => /\) T/.test(readFileSync(`/proc/${this.daemon.pid}/stat`, 'utf8')));
	}

	async killDaemon() {
		this.daemon.kill('SIGKILL');
		await this.daemon.ended;
	}

	async connect(options = {}, name = 'news') {
		const ring = await connect(name, { logger: this.logger, ...options });

		this.#rings.push(ring);
		return ring;
	}

	/** Writes a CommonJS script that has `connect`, and returns its path. */
	script(source) {
		const path = `/tmp/script-${++files}.cjs`;

		writeFileSync(path, `const { connect } = require(${JSON.stringify(TOP + 'ulib/node')});
			(async () => { ${source} })();`);
		return path;
	}

	/** Starts such a script. line() and errorLine() return its next line of output. */
	program(source, options = []) {
		const child = this.#spawn(process.execPath, [...options, this.script(source)], 'pipe');
		const reader = (input) => {
			const lines = createInterface({ input })[Symbol.asyncIterator]();
			return async () => (await lines.next()).value;
		};

		return Object.assign(child, { line: reader(child.stdout), errorLine: reader(child.stderr) });
	}

	async end() {
		this.daemon?.kill('SIGCONT');
		await Promise.all(this.#rings.map((ring) => ring.close()));
		for (const child of this.#children)
			child.kill('SIGKILL');
		await Promise.all(this.#children.map((child) => child.ended));
	}
}

export function test(name, body) {
	nodeTest(name, { timeout: TIMEOUT_MS }, async (context) => {
		const rig = new Rig();

		context.after(() => rig.end());
		await rig.startDaemon();
		await body(rig, context);
	});
}
