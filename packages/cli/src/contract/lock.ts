import { buffer } from 'node:stream/consumers';
import { exitCodes, paint, printRows, shownPath, table, UsageError } from '@flotilla/server/cli';
import {
	type FoundContracts,
	findContracts,
	lockPath,
	parseLock,
	readLock,
} from '@flotilla/server/project';
import { lockAggregates } from 'flotilla/event-sourcing';
import {
	type ContractChange,
	type ContractsLock,
	compareLocks,
	decodeText,
	lockContracts,
	type Party,
	parties,
} from 'flotilla/internal';
import { firstDifference } from './first-difference.ts';
import { writeLock } from './write-lock.ts';

/** The options of `flotilla contract lock`. */
export interface LockArguments {
	readonly check?: boolean;
	readonly json?: boolean;
}

/** The options of `flotilla contract diff`. */
export interface DiffArguments {
	readonly without?: string;
	readonly json?: boolean;
}

/** `flotilla contract lock`. @returns The exit code. */
export async function lock(
	app: string | undefined,
	{ check, json }: LockArguments,
): Promise<number> {
	const found = await findContracts(app);
	const path = lockPath(found.directory);
	const old = readLock(path);
	const now = lockOf(found, old);
	const isCurrent = firstDifference(old, JSON.parse(JSON.stringify(now))) === undefined;
	if (check && !isCurrent) {
		console.error(
			`${shownPath(path)} is out of date. Regenerate it with \`flotilla contract lock\`.`,
		);
		return exitCodes.found;
	}
	if (!isCurrent) writeLock(path, now);
	if (old !== undefined && !check) show(compareLocks(old, now), json);
	return exitCodes.ok;
}

/** `flotilla contract diff`. @returns The exit code. */
export async function diff(
	old: string | undefined,
	now: string | undefined,
	{ without, json }: DiffArguments,
): Promise<number> {
	const absent = without === undefined ? [] : without.split(',').map(partyNamed);
	const given = old === undefined ? undefined : await lockAt(old);
	let after: ContractsLock;
	let before = given;
	if (now?.toLowerCase().endsWith('.json')) after = await lockAt(now);
	else {
		const found = await findContracts(now);
		const own = readLock(lockPath(found.directory));
		before ??= own ?? noLock(lockPath(found.directory));
		after = lockOf(found, own ?? before);
	}
	const changes = compareLocks(before ?? noLock('contracts.lock.json'), after, absent);
	show(changes, json);
	return changes.some(({ verdict }) => verdict === 'breaking') ? exitCodes.found : exitCodes.ok;
}

function lockOf(
	{ contracts, services }: FoundContracts,
	earlier: ContractsLock | undefined,
): ContractsLock {
	const locked = lockContracts(contracts, earlier);
	// A module that exports only contracts says nothing about aggregates.
	if (services.length === 0) return locked;
	const aggregates = lockAggregates(services);
	const isUsed = Object.keys(aggregates).length > 0 || locked.aggregates !== undefined;
	return isUsed ? { ...locked, aggregates } : locked;
}

function partyNamed(name: string): Party {
	const party = parties.find((one) => one.toLowerCase() === name.trim().toLowerCase());
	if (party !== undefined) return party;
	throw new UsageError(`There is no party '${name}'. The parties are ${parties.join(', ')}.`);
}

async function lockAt(path: string): Promise<ContractsLock> {
	if (path !== '-') return readLock(path) ?? noLock(path);
	const name = 'The standard input';
	return parseLock(decodeText(await buffer(process.stdin), name), name);
}

function noLock(path: string): never {
	throw new UsageError(
		`There is no lock ${shownPath(path)}. \`flotilla contract lock\` writes the lock of an app.`,
	);
}

const colours = { breaking: 'red', undecidable: 'yellow', compatible: 'green' } as const;

function show(changes: readonly ContractChange[], json: boolean | undefined): void {
	printRows(changes, json, () => {
		if (changes.length === 0) return 'The contracts have not changed.';
		const rows = changes.map(({ verdict, contract, place, text: change, affects }) => [
			verdict,
			`${contract} ${place}`.trim(),
			affects.length === 0 ? change : `${change} (${affects.join(', ')})`,
		]);
		return table(rows).replaceAll(/^\w+/gm, (verdict) =>
			paint(colours[verdict as keyof typeof colours], verdict),
		);
	});
}
