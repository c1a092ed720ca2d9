import type { FaultName } from 'flotilla/engine';
import { faults, type PlatformState, platformStates } from 'flotilla/internal';
import type { Chance } from '../kernel/chance.ts';

/** Faults by name. A name that ends in `*` selects all that begin with the part before it. */
export type FaultSelection = 'all' | 'none' | readonly string[];

/**
 * Returns the selected faults, in the order of the table.
 *
 * @throws {TypeError} There is no fault with that name.
 */
export function selectFaults(selection: FaultSelection): readonly FaultName[] {
	const names = Object.keys(faults) as FaultName[];
	if (selection === 'all') return names.filter((name) => !onlyByName.has(name));
	if (selection === 'none') return [];
	if (!Array.isArray(selection)) {
		throw new TypeError(`'faults' is ${String(selection)}: 'all', 'none', or a list of names.`);
	}
	const selected = new Set(
		selection.flatMap((wanted: string) => {
			const found = names.filter((name) => matches(name, wanted));
			if (found.length > 0) return found;
			throw new TypeError(`There is no fault '${wanted}'. There are: ${names.join(', ')}.`);
		}),
	);
	return names.filter((name) => selected.has(name));
}

/** Faults that must be selected by name, because hardly any app survives them. */
const onlyByName: ReadonlySet<string> = new Set<FaultName>(['disk.bit-rot', 'database.rewind']);

function matches(name: string, wanted: string): boolean {
	if (!wanted.endsWith('*')) return name === wanted;
	return name.startsWith(wanted.slice(0, -1)) && !onlyByName.has(name);
}

/**
 * Swarm testing (Groce et al., ISSTA 2012): each run enables only some of the faults, with random
 * weights. If all faults were enabled, no run would get far enough to reveal some bugs.
 *
 * @param focus If it is a state of the platform, the selected faults that lead to it get their full weight.
 */
export function drawSwarm(
	chance: Chance,
	selection: FaultSelection,
	focus?: string,
): ReadonlyMap<FaultName, number> {
	const wanted: readonly string[] = platformStates[focus as PlatformState]?.faults ?? [];
	const weights = new Map<FaultName, number>();
	for (const fault of selectFaults(selection)) {
		const random = chance.stream(`swarm ${fault}`);
		if (random.next() < ON_SHARE) weights.set(fault, 0.1 + 0.9 * random.next() * random.next());
		if (wanted.includes(fault)) weights.set(fault, 1);
	}
	return weights;
}

/** The share of faults that a run enables. */
const ON_SHARE = 0.5;
