import type { MemberNetwork } from '../consensus/member-network.ts';
import { decodeLine, encodeLine } from './entry.ts';

const handler = 'replication/notify';

/** Carries `Database.notify` to the other members, in one message for each turn of the event loop. */
export class Notices {
	readonly #network: MemberNetwork;
	readonly #others: () => readonly string[];
	readonly #listeners: [database: string, listener: (message: string) => void][] = [];
	readonly #unsent = new Map<string, [database: string, message: string]>();

	constructor(network: MemberNetwork, others: () => readonly string[]) {
		this.#network = network;
		this.#others = others;
		network.handle(handler, (body) => {
			for (const [database, message] of decodeLine<[string, string][]>(body)) {
				for (const [name, listener] of this.#listeners) if (name === database) listener(message);
			}
			return '';
		});
	}

	listen(database: string, listener: (message: string) => void): void {
		this.#listeners.push([database, listener]);
	}

	send(database: string, message: string): void {
		if (this.#unsent.size === 0) this.#network.host.clock.defer(() => this.#flush());
		this.#unsent.set(`${database} ${message}`, [database, message]);
	}

	#flush(): void {
		const body = encodeLine([...this.#unsent.values()]);
		this.#unsent.clear();
		for (const member of this.#others()) this.#network.notify(member, handler, body);
	}
}
