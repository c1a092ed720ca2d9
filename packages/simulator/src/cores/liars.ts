import type { PbftMessage } from '@flotilla/protocols';
import type { CoreWorld } from './world.ts';

/** All liars send the same lie, so that their replies add up. */
const LIE = Buffer.from('a lie');

/** Marks the second machine of a liar. */
export const TWIN = '′';

/**
 * The faulty members of a run. Each runs two correct cores under one key, which talk to different
 * sides of the group, and so contradict each other with valid signatures (Bano et al., "Twins: BFT
 * Systems Made Robust", 2021). They also withhold, replay and falsify messages, and never stop.
 */
export class Liars {
	readonly names: readonly string[];
	readonly #world: CoreWorld;
	readonly #shares: { readonly silent: number; readonly false: number; readonly old: number };
	readonly #said: PbftMessage[] = [];
	/** The correct members that talk to the twins. */
	#side: readonly string[] = [];

	constructor(world: CoreWorld, names: readonly string[]) {
		this.names = names;
		this.#world = world;
		this.#shares = {
			silent: world.pick([0, 0, 0, 0.3, 1]),
			false: world.pick([0, 0.05, 0.5]),
			old: world.pick([0, 0.05]),
		};
	}

	drawSides(parties: readonly string[]): void {
		this.#side = parties.filter((name) => !this.names.includes(name) && this.#world.happens(0.5));
	}

	/** Returns the machine that gets a message from the machine `from` to the party `to`. */
	machineOf(from: string, to: string): string {
		return this.names.includes(to) && this.#isWithTwins(from) ? to + TWIN : to;
	}

	/** Returns the message that a liar's machine sends in place of the true one, if any. */
	distort(
		message: PbftMessage,
		{ from, to }: { from: string; to: string },
	): PbftMessage | undefined {
		const world = this.#world;
		if (this.names.includes(to)) return message;
		if (this.#isWithTwins(from) !== this.#isWithTwins(to) && world.happens(0.9)) return undefined;
		if (world.happens(this.#shares.silent)) return undefined;
		this.#said.push(message);
		if (world.happens(this.#shares.old)) return world.pick(this.#said);
		if (!world.happens(this.#shares.false)) return message;
		world.count('falsified messages');
		return falsified(message);
	}

	#isWithTwins(machine: string): boolean {
		return machine.endsWith(TWIN) || this.#side.includes(machine);
	}
}

export function falsified(message: PbftMessage): PbftMessage {
	switch (message.kind) {
		case 'request':
			return { ...message, number: message.number + 1, operation: LIE };
		case 'reply':
			return { ...message, result: LIE };
		case 'pre-prepare':
			return { ...message, batch: message.batch.map((one) => ({ ...one, operation: LIE })) };
		case 'executed':
			return { ...message, batch: [] };
		case 'prepare':
		case 'checkpoint':
			return { ...message, signature: LIE };
		case 'commit':
			return { ...message, sequence: message.sequence + 1 };
		case 'stable':
			return { ...message, state: message.state.map((byte, at) => (at === 2 ? byte ^ 1 : byte)) };
		case 'view-change':
			return { ...message, prepared: [] };
		case 'new-view':
			return { ...message, changes: message.changes.map((one) => ({ ...one, prepared: [] })) };
		case 'status':
			return { ...message, stable: 0, committed: 0, executed: 0 };
	}
}
