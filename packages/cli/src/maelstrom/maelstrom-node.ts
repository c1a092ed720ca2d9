import type { LogCore, LogEffects, LogInput, LogProtocol } from '@flotilla/protocols';
import { type Body, type Packet, rejection, replyTo } from './packet.ts';
import type { Store, Workload } from './workloads.ts';

export interface NodeOptions {
	readonly self: string;
	readonly founders: readonly string[];
	readonly protocol: LogProtocol<unknown, unknown>;
	readonly workload: Workload;
	readonly send: (packet: Packet) => void;
}

/**
 * A runtime for one test of Maelstrom. The leader puts requests into the log, all nodes execute
 * them, and the node that was asked replies. It has no disk and takes no snapshots, so it must not
 * restart, and its memory grows with the test.
 */
export class MaelstromNode {
	readonly #options: NodeOptions;
	readonly #core: LogCore<unknown, unknown>;
	readonly #store: Store = new Map();
	readonly #reads = new Map<string, Packet>();
	#readable: LogEffects<unknown, unknown>['readable'] = [];
	#lastProposal = { term: 0, id: '' };
	#requestCount = 0;
	#timer: NodeJS.Timeout | undefined;

	constructor(options: NodeOptions) {
		const { self, founders, protocol } = options;
		const nowMs = performance.now();
		this.#options = options;
		this.#core = protocol.create({ self, founders, records: [], nowMs, random: Math.random });
		this.#step({ kind: 'wake' });
	}

	receive(packet: Packet): void {
		const { founders, workload } = this.#options;
		const { type } = packet.body;
		if (founders.includes(packet.src)) this.#fromPeer(packet);
		else if (type === 'topology') this.#reply(packet, { type: 'topology_ok' });
		else if (!Object.hasOwn(workload, type)) this.#reply(packet, rejection('not-supported'));
		else if (type === 'read') this.#read(packet);
		else this.#write(packet);
	}

	#fromPeer({ src: from, body }: Packet): void {
		if (body.type === 'forward') this.#write(body.request as Packet);
		else if (body.type === 'reject') this.#reject(body.request as Packet);
		else {
			const bytes = Buffer.from(String(body.bytes), 'base64');
			this.#step({ kind: 'message', from, message: this.#options.protocol.messages.decode(bytes) });
		}
	}

	#newId(): string {
		return `${this.#options.self}-${++this.#requestCount}`;
	}

	#read(request: Packet): void {
		const id = this.#newId();
		this.#reads.set(id, request);
		this.#step({ kind: 'read', id });
	}

	#write(request: Packet): void {
		const { self } = this.#options;
		const { isWriter, leader = self, term, decided } = this.#core.inspect();
		if (isWriter) {
			const id = this.#newId();
			const base = this.#lastProposal.term === term ? this.#lastProposal.id : decided.head;
			const data = Buffer.from(JSON.stringify(request));
			const { rejected } = this.#step({ kind: 'propose', id, base, data });
			if (rejected.length > 0) this.#reject(request);
			else this.#lastProposal = { term, id };
		} else if (leader !== self && request.dest === self) {
			this.#send(leader, { type: 'forward', request });
		} else this.#reject(request);
	}

	#step(input: LogInput<unknown>): LogEffects<unknown, unknown> {
		const { self, protocol } = this.#options;
		this.#core.step(performance.now(), input);
		const effects = this.#core.drain();
		for (const { to, message } of effects.messages) {
			if (to === self) queueMicrotask(() => this.#step({ kind: 'message', from: to, message }));
			else {
				const bytes = Buffer.from(protocol.messages.encode(message)).toString('base64');
				this.#send(to, { type: protocol.name, bytes });
			}
		}
		for (const { data } of effects.decided) {
			if (data !== undefined) this.#execute(JSON.parse(Buffer.from(data).toString()));
		}
		this.#endReads(effects);
		clearTimeout(this.#timer);
		const delayMs = Math.max(1, effects.wakeAtMs - performance.now());
		this.#timer = setTimeout(() => this.#step({ kind: 'wake' }), delayMs).unref();
		return effects;
	}

	#endReads({ readable, rejected }: LogEffects<unknown, unknown>): void {
		const applied = this.#core.inspect().decided.index;
		const all = [...this.#readable, ...readable];
		this.#readable = all.filter(({ index }) => index > applied);
		for (const ended of [...all.filter(({ index }) => index <= applied), ...rejected]) {
			const request = this.#reads.get(ended.id);
			if (request === undefined) continue;
			this.#reads.delete(ended.id);
			if ('reason' in ended) this.#reject(request);
			else this.#execute(request);
		}
	}

	#execute(request: Packet): void {
		const reply = this.#options.workload[request.body.type]?.(this.#store, request.body);
		if (reply !== undefined && request.dest === this.#options.self) this.#reply(request, reply);
	}

	#reject(request: Packet): void {
		if (request.dest !== this.#options.self) this.#send(request.dest, { type: 'reject', request });
		else this.#reply(request, rejection('temporarily-unavailable'));
	}

	#reply(request: Packet, body: Body): void {
		this.#options.send(replyTo(request, body));
	}

	#send(dest: string, body: Body): void {
		this.#options.send({ src: this.#options.self, dest, body });
	}
}
