import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Operation } from '@flotilla/checkers';
import { start } from '../sim/testing-command.ts';
import type { Body, Packet } from './packet.ts';

const NODES = ['n0', 'n1', 'n2'];
/** A client gives up after this time, and the outcome is unknown. */
const PATIENCE_MS = 1_000;
const RESPONSES_PER_NODE = 15;

/** Plays Maelstrom's part: the network between three real processes, and their clients. */
export class Harness implements AsyncDisposable {
	readonly #children = new Map<string, ChildProcess>();
	readonly #exits: Promise<unknown[]>[] = [];
	readonly #events = new EventEmitter();
	readonly #history: Operation<Body, Body>[] = [];
	#lastId = 0;
	#leader = '';
	#isolated = '';

	constructor(...args: readonly string[]) {
		for (const name of NODES) {
			const child = start('.', 'maelstrom', ...args);
			const lines = createInterface({ input: child.stdout ?? assert.fail() });
			lines.on('line', (line) => this.#route(JSON.parse(line)));
			child.stderr?.pipe(process.stderr);
			this.#children.set(name, child);
			this.#exits.push(once(child, 'close'));
		}
	}

	/** Records calls at all nodes before, while and after the leader is cut off. */
	async record(requestOf: (count: number) => Body): Promise<readonly Operation<Body, Body>[]> {
		const died = Promise.race(this.#exits).then(() => assert.fail('A node has ended.'));
		const all = (work: (node: string) => Promise<unknown>) =>
			Promise.race([died, Promise.all(NODES.map(work))]);
		await all((node) => this.#ask(node, { type: 'init', node_id: node, node_ids: NODES }));
		for (const isCut of [false, true, false]) {
			this.#isolated = isCut ? this.#leader : '';
			const results = new Map(NODES.map((node) => [node, node === this.#isolated ? Infinity : 0]));
			await all(async (node) => {
				while (Math.min(...results.values()) < RESPONSES_PER_NODE) {
					const hasResponse = await this.#call(node, requestOf(this.#lastId));
					assert.ok(!hasResponse || node !== this.#isolated, 'A minority has responded.');
					if (hasResponse) results.set(node, (results.get(node) ?? 0) + 1);
					else await once(this.#events, 'traffic');
				}
			});
		}
		return this.#history;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		for (const child of this.#children.values()) child.stdin?.end();
		this.#children.clear();
		for (const [code] of await Promise.all(this.#exits)) assert.equal(code, 0);
	}

	async #call(node: string, input: Body): Promise<boolean> {
		const call = { process: this.#lastId, input, calledAt: performance.now() };
		const output = await this.#ask(node, input, AbortSignal.timeout(PATIENCE_MS)).catch(() => {});
		const returnedAt = performance.now();
		if (!output) this.#history.push({ ...call, returnedAt: Infinity, outcome: 'unknown' });
		else if (output.code === 11) this.#history.push({ ...call, returnedAt, outcome: 'failed' });
		else this.#history.push({ ...call, returnedAt, output, outcome: 'ok' });
		return this.#history.at(-1)?.outcome === 'ok';
	}

	async #ask(dest: string, body: Body, signal?: AbortSignal): Promise<Body> {
		const id = ++this.#lastId;
		this.#route({ src: 'c1', dest, body: { ...body, msg_id: id } });
		const [reply] = await once(this.#events, `${dest} ${id}`, { signal });
		return reply;
	}

	#route(packet: Packet): void {
		const { src, dest, body } = packet;
		if (body.type === 'forward') this.#leader = dest;
		if (dest === 'c1') this.#events.emit(`${src} ${body.in_reply_to}`, body);
		else if (src === 'c1' || ![src, dest].includes(this.#isolated)) {
			this.#children.get(dest)?.stdin?.write(`${JSON.stringify(packet)}\n`);
			if ('bytes' in body) this.#events.emit('traffic');
		}
	}
}
