import { databaseLimits } from '../../database/limits.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { type Endpoint, type Registry, staticRegistry } from '../../host/registry.ts';
import { RegistryListeners } from '../../host/registry-listeners.ts';
import { parseAddress } from '../consensus/member-list.ts';
import type { GroupStatus } from './admin-contract.ts';
import { decodeLine, encodeLine } from './entry.ts';
import { type Group, wayTo } from './group.ts';

/** The services of a member, and where it takes their calls. The host is that of the member. */
export interface Offer extends Omit<Endpoint, 'host'> {
	readonly serves: readonly string[];
}

interface Report {
	readonly appliedIndex: number;
	readonly offer: Offer | undefined;
}

const handler = 'replication/report';

/** Asks the members about themselves: for operators, and as the registry of their services. It needs no majority. */
export class Roster implements Registry {
	readonly #group: Group;
	readonly #listeners = new RegistryListeners();
	readonly onChange: (listener: () => void) => () => void = this.#listeners.onChange;
	#offer: Offer | undefined;
	#known = { text: '', registry: staticRegistry({}) };
	/** The last offer of each member, by its address. */
	readonly #offers = new Map<string, Offer | undefined>();
	readonly #behind = new Map<string, number | null>();
	readonly #task: BackgroundTask;

	constructor(group: Group) {
		this.#group = group;
		this.#task = new BackgroundTask({
			clock: group.network.host.clock,
			intervalMs: databaseLimits.pollIntervalMs,
			run: () => this.#poll(),
		});
		group.network.handle(handler, () => encodeLine(this.#report()));
	}

	instancesOf(service: string): readonly Endpoint[] {
		return this.#known.registry.instancesOf(service);
	}

	absent(): readonly string[] {
		return (this.#group.status?.members ?? [])
			.filter(({ address }) => this.#behind.get(address) === null && !this.#offers.get(address))
			.map(({ name }) => name);
	}

	/** Shows this process to the others, and begins to follow them. */
	enter(offer: Offer): void {
		this.#offer = offer;
		this.#task.start();
	}

	leave(): void {
		this.#offer = undefined;
		this.#task.stop();
	}

	/** The group as this member sees it. `behind` counts entries, and is null for a member that does not respond. */
	async describe(): Promise<Omit<GroupStatus, 'member' | 'protocol'>> {
		const { term = 0, leader = null, decidedIndex = 0, members = [] } = this.#group.status ?? {};
		const described = members.map(async ({ name, address, isVoter }) => {
			const report = await this.#ask(name, address);
			const role = name === leader ? 'leader' : isVoter ? 'follower' : 'learner';
			return { name, address, role, behind: entriesBehind(report, decidedIndex) };
		});
		return { term, leader, decided: decidedIndex, members: await Promise.all(described) };
	}

	/** `behind` of a member at the last poll; `undefined` before the first one. */
	lastBehind(address: string): number | null | undefined {
		return this.#behind.get(address);
	}

	#report(): Report {
		return { appliedIndex: this.#group.status?.appliedIndex ?? 0, offer: this.#offer };
	}

	async #ask(name: string, address: string): Promise<Report | undefined> {
		const { network } = this.#group;
		if (name === network.member) return this.#report();
		return network
			.request(wayTo({ name, address }), handler, '')
			.then(decodeLine<Report>, () => undefined);
	}

	#poll(): void {
		const { decidedIndex = 0, members = [] } = this.#group.status ?? {};
		for (const { name, address } of members) {
			void this.#ask(name, address).then((report) => {
				if (report !== undefined) this.#offers.set(address, report.offer);
				this.#behind.set(address, entriesBehind(report, decidedIndex));
				this.#update();
			});
		}
	}

	#update(): void {
		const endpoints: Record<string, Endpoint[]> = {};
		for (const { address } of this.#group.status?.members ?? []) {
			const offer = this.#offers.get(address);
			if (offer === undefined) continue;
			const { serves, ...rest } = offer;
			const endpoint = { ...rest, host: parseAddress(address).host };
			for (const service of serves) endpoints[service] = [...(endpoints[service] ?? []), endpoint];
		}
		const text = JSON.stringify(endpoints);
		if (text === this.#known.text) return;
		this.#known = { text, registry: staticRegistry(endpoints) };
		this.#listeners.changed();
	}
}

function entriesBehind(report: Report | undefined, decidedIndex: number): number | null {
	return report ? Math.max(0, decidedIndex - report.appliedIndex) : null;
}
