import { compareText } from '../order.ts';
import type { JsonSchema } from '../schema.ts';
import { knownFields } from '../unknown-fields.ts';
import { type Difference, differencesOf, type Versions } from './differences.ts';
import { bindingChanges } from './http-binding.ts';
import type {
	ContractsLock,
	LockedAggregate,
	LockedContract,
	LockedEvent,
	LockedOperation,
	LockedSagas,
} from './lock.ts';
import type { Fit } from './rules.ts';
import { type LockedUpcasters, type UpcasterChange, upcasterChanges } from './upcasters.ts';

/**
 * - `breaking`: something that worked before does not work any more.
 * - `undecidable`: only somebody who knows the callers or the schema can decide.
 * - `compatible`: everything that worked before still works.
 */
export type Verdict = 'breaking' | 'undecidable' | 'compatible';

/** Those who rely on a contract, in their own releases. */
export const parties = [
	'services',
	'REST',
	'GraphQL',
	'gRPC',
	'subscribers',
	'stored events',
	'recorded results',
	'sagas',
] as const;

export type Party = (typeof parties)[number];

/** One change of a contract. */
export interface ContractChange {
	readonly verdict: Verdict;
	/** `orders.v1`, or `orders/order` for an aggregate. */
	readonly contract: string;
	/** `place`, `place.input.lines[].sku`, or `Order.total` in a schema with a name; `''` for the whole contract. */
	readonly place: string;
	readonly text: string;
	/** The parties that it breaks, or may break; empty for a compatible change. */
	readonly affects: readonly Party[];
}

/**
 * Compares two locks: a pure function. Evaluates each change for everyone who relies on the contracts: other services
 * and their waiting jobs, clients of REST, GraphQL and gRPC, subscribers, events in the log, recorded results of
 * commands, and the signals and pieces of sagas.
 *
 * @param without Parties that do not exist, such as clients of gRPC where the gateway does not speak it.
 * @returns The changes by contract, the worst first.
 */
export function compareLocks(
	old: ContractsLock,
	now: ContractsLock,
	without: readonly Party[] = [],
): readonly ContractChange[] {
	const ofContracts = pairsOf(old.contracts, now.contracts).map(([name, before, after]) => ({
		contract: name,
		findings: [...contractFindings(before, after, predecessorOf(name, old))],
	}));
	const ofAggregates = pairsOf(old.aggregates ?? {}, now.aggregates ?? {}).map(
		([name, before, after]) => ({
			contract: name,
			findings: [...aggregateFindings(before, after)],
		}),
	);
	return [...ofContracts, ...ofAggregates]
		.toSorted((left, right) => compareText(left.contract, right.contract))
		.flatMap(({ contract, findings }) =>
			merged(findings.flatMap((one) => withoutParties(one, without)))
				.map((finding) => ({ ...finding, contract }))
				.toSorted(
					(left, right) => severity(right) - severity(left) || compareText(left.place, right.place),
				),
		);
}

/** The highest earlier major version of a contract in a lock. */
function predecessorOf(name: string, { contracts }: ContractsLock): LockedContract | undefined {
	const [service, major] = name.split('.v');
	const earlier = Object.keys(contracts)
		.map((other) => other.split('.v'))
		.filter(([other, version]) => other === service && Number(version) < Number(major));
	return contracts[`${service}.v${Math.max(...earlier.map(([, version]) => Number(version)))}`];
}

type Finding = Omit<ContractChange, 'contract'>;

const verdicts: readonly Verdict[] = ['compatible', 'undecidable', 'breaking'];

function severity({ verdict }: Pick<ContractChange, 'verdict'>): number {
	return verdicts.indexOf(verdict);
}

function withoutParties(finding: Finding, without: readonly Party[]): readonly Finding[] {
	const affects = finding.affects.filter((party) => !without.includes(party));
	const isMoot = affects.length === 0 && finding.affects.length > 0;
	return isMoot ? [] : [{ ...finding, affects }];
}

/** Unites what different parties make of the same change. */
function merged(findings: readonly Finding[]): readonly Finding[] {
	return [...Map.groupBy(findings, ({ place, text }) => `${place}: ${text}`).values()].map(
		(same) => {
			const worst = same.reduce((one, other) => (severity(other) > severity(one) ? other : one));
			const { verdict } = worst;
			const affected = same
				.filter((one) => one.verdict === verdict)
				.flatMap(({ affects }) => affects);
			return { ...worst, affects: [...new Set(affected)] };
		},
	);
}

function* contractFindings(
	old: LockedContract | undefined,
	now: LockedContract | undefined,
	predecessor: LockedContract | undefined,
): Iterable<Finding> {
	if (old === undefined || now === undefined) {
		yield old === undefined ? isNew('') : gone('', partiesOf(old));
		if (now !== undefined && predecessor !== undefined) yield* successorFindings(predecessor, now);
		return;
	}
	yield* sagaFindings(old.sagas, now.sagas);
	for (const [name, before, after] of pairsOf(old.operations, now.operations)) {
		if (before === undefined) yield isNew(name);
		else if (after === undefined) yield gone(name, callersOf(before));
		else yield* operationFindings({ old, now }, name, before, after);
	}
	for (const [name, before, after] of pairsOf(old.events, now.events)) {
		if (before === undefined) yield isNew(name);
		else if (after === undefined) yield gone(name, ['subscribers', 'stored events']);
		else {
			yield* deliveryFindings(name, before, after);
			yield* subscriberFindings({ old, now }, name, before, after);
			yield* storedEventFindings({ old, now }, name, before, after);
		}
	}
}

/** Projections and event readers identify an event by its name, so a new major version still reads the stored events of the old one. */
function* successorFindings(old: LockedContract, now: LockedContract): Iterable<Finding> {
	// Sagas in flight continue in it, too.
	if (old.sagas !== undefined) yield* sagaFindings(old.sagas, now.sagas);
	for (const [name, before, after] of pairsOf(old.events, now.events)) {
		if (before === undefined || after === undefined || before.reach !== undefined) continue;
		yield* storedEventFindings({ old, now }, name, before, after);
	}
}

const NO_SAGAS: LockedSagas = { signals: {}, pieces: [], $defs: {} };

/** Stored signals and pieces travel from the old service to the new one, without upcasters. */
function* sagaFindings(old = NO_SAGAS, now = NO_SAGAS): Iterable<Finding> {
	const versions = { old: { $defs: old.$defs, fields: {} }, now: { $defs: now.$defs, fields: {} } };
	for (const [name, before, after] of pairsOf(old.signals, now.signals)) {
		const place = `signals.${name}`;
		if (before === undefined) yield isNew(place);
		else if (after === undefined) yield gone(place, ['sagas']);
		else {
			if (before.key !== after.key)
				yield breaking(place, `key ${before.key ?? 'none'} → ${after.key ?? 'none'}`, ['sagas']);
			yield* sagaValueFindings(versions, `${place}.data`);
		}
	}
	for (const name of new Set([...old.pieces, ...now.pieces])) {
		const place = `${name}.pieces`;
		if (!old.pieces.includes(name)) yield isNew(place);
		else if (!now.pieces.includes(name)) yield gone(place, ['sagas']);
		else yield* sagaValueFindings(versions, place);
	}
}

function* sagaValueFindings(versions: Versions, place: string): Iterable<Finding> {
	const pair = { old: versions.old.$defs[place], now: versions.now.$defs[place] };
	for (const difference of differencesOf(versions, place, pair)) {
		const { forward, changesMeaning } = difference;
		// The value is still read, but a field that is gone may have been renamed.
		const isOpen = forward === 'drops' || changesMeaning;
		yield* evaluateAll(difference, ['sagas'], () =>
			isOpen ? 'undecidable' : verdictOf(forward, ['fits', 'omits']),
		);
	}
}

function* aggregateFindings(
	old: LockedAggregate | undefined,
	now: LockedAggregate | undefined,
): Iterable<Finding> {
	if (old === undefined || now === undefined) {
		yield old === undefined ? isNew('') : gone('', ['stored events']);
		return;
	}
	const versions = { old: { $defs: old.$defs, fields: {} }, now: { $defs: now.$defs, fields: {} } };
	for (const [name, before, after] of pairsOf(old.events, now.events)) {
		if (before === undefined) yield isNew(name);
		else if (after !== undefined) yield* storedEventFindings(versions, name, before, after);
		else if (now.retired.includes(name)) yield { ...isNew(name), text: 'is retired' };
		else yield gone(name, ['stored events']);
	}
}

function* deliveryFindings(name: string, old: LockedEvent, now: LockedEvent): Generator<Finding> {
	if (old.key !== now.key) yield breaking(name, `key ${old.key} → ${now.key}`, ['subscribers']);
	const [before, after] = [old, now].map(({ reach = 'durable' }) => reach);
	if (before !== after) yield breaking(name, `reach ${before} → ${after}`, ['subscribers']);
}

function pairsOf<T>(
	old: Readonly<Record<string, T>>,
	now: Readonly<Record<string, T>>,
): readonly (readonly [string, T | undefined, T | undefined])[] {
	const names = new Set([...Object.keys(old), ...Object.keys(now)]);
	return [...names].map((name) => [name, old[name], now[name]]);
}

function isNew(place: string): Finding {
	return { verdict: 'compatible', place, text: 'is new', affects: [] };
}

function gone(place: string, affects: readonly Party[]): Finding {
	return breaking(place, 'is gone', affects);
}

function breaking(place: string, text: string, affects: readonly Party[]): Finding {
	return { verdict: 'breaking', place, text, affects };
}

function partiesOf({ operations, events }: LockedContract): readonly Party[] {
	const callers = Object.values(operations).flatMap(callersOf);
	const subscribers = Object.keys(events).length > 0 ? (['subscribers'] as const) : [];
	return [...new Set([...callers, ...subscribers])];
}

/** Those who can call an operation: the gateway offers those with `auth`, and as REST those with a route. */
function callersOf({ auth, http }: LockedOperation): readonly Party[] {
	const rest: readonly Party[] = http === undefined ? [] : ['REST'];
	return ['services', ...rest, ...(auth === undefined ? [] : (['GraphQL', 'gRPC'] as const))];
}

function* operationFindings(
	versions: Versions,
	name: string,
	old: LockedOperation,
	now: LockedOperation,
): Iterable<Finding> {
	const callers = callersOf(old);
	if (old.kind !== now.kind) yield breaking(name, `${old.kind} → ${now.kind}`, callers);
	if (old.streaming !== now.streaming) {
		const text = now.streaming ? 'one result → a stream' : 'a stream → one result';
		yield breaking(name, text, callers);
	}
	if (old.grpc !== now.grpc && old.auth !== undefined) {
		yield breaking(name, `gRPC method ${old.grpc ?? 'default'} → ${now.grpc ?? 'default'}`, [
			'gRPC',
		]);
	}
	yield* accessFindings(name, old, now);
	yield* routeFindings(name, old, now);
	yield* bindingFindings(versions, name, old, now);
	yield* upcasterFindings(name, upcasterChanges(old, now), 'services');
	yield* inputFindings(versions, `${name}.input`, old, now);
	const isRecorded = old.kind === 'command' && !old.idempotent && !now.idempotent;
	const result = { callers, isRecorded };
	yield* outputFindings(versions, `${name}.output`, result);
	for (const [code, before, after] of pairsOf(old.errors ?? {}, now.errors ?? {})) {
		const place = `${name}.errors.${code}`;
		// A caller whose contract lacks an error takes it for a bug of the service.
		if (before === undefined) yield breaking(place, 'is new', ['services']);
		else if (after === undefined) yield { ...isNew(place), text: 'is gone' };
		else {
			if (before !== after)
				yield breaking(place, `status ${before} → ${after}`, gatewayOf(callers));
			yield* outputFindings(versions, place, result);
		}
	}
}

function gatewayOf(callers: readonly Party[]): readonly Party[] {
	return callers.filter((party) => party !== 'services');
}

function* accessFindings(
	place: string,
	old: LockedOperation,
	now: LockedOperation,
): Iterable<Finding> {
	if (old.auth === now.auth) return;
	const text = `auth ${old.auth ?? 'none'} → ${now.auth ?? 'none'}`;
	if (old.auth === undefined || now.auth === 'public') yield { ...isNew(place), text };
	else {
		// Callers with one scope may have the other one, too.
		const verdict = old.auth === 'public' || now.auth === undefined ? 'breaking' : 'undecidable';
		yield { verdict, place, text, affects: gatewayOf(callersOf(old)) };
	}
}

function* bindingFindings(
	{ old, now }: Versions,
	name: string,
	{ http: before }: LockedOperation,
	{ http: after }: LockedOperation,
): Iterable<Finding> {
	if (before === undefined || after === undefined) return;
	const isInBoth = (side: string, field: string): boolean =>
		[old, now].every(({ $defs }) =>
			knownFields($defs[`${name}.${side}`] ?? {}, { $defs }).has(field),
		);
	for (const { text, isBreaking } of bindingChanges(before, after, isInBoth)) {
		yield isBreaking ? breaking(name, text, ['REST']) : { ...isNew(name), text };
	}
}

function* routeFindings(
	place: string,
	{ http: old }: LockedOperation,
	{ http: now }: LockedOperation,
): Iterable<Finding> {
	const names = ['route', 'status', 'version', 'cookie', 'resume'] as const;
	for (const name of names) {
		const [before, after] = [old?.[name], now?.[name]];
		if (before === after || (name !== 'route' && (old === undefined || now === undefined)))
			continue;
		const text = `${name} ${before ?? 'none'} → ${after ?? 'none'}`;
		const isAdded = old === undefined || (name === 'resume' && before === undefined);
		const finding = isAdded ? isNew(place) : breaking(place, text, ['REST']);
		// A field that was in the bodies before is missed there; a new one is not.
		const isOpen = name === 'cookie' && before === undefined && old !== undefined;
		yield { ...finding, text, ...(isOpen && { verdict: 'undecidable' }) };
	}
}

const NOTHING: JsonSchema = { type: 'object', properties: {} };

/** Inputs travel from old callers, and from jobs that wait, to the new service. */
function* inputFindings(
	versions: Versions,
	place: string,
	before: LockedOperation,
	after: LockedOperation,
): Iterable<Finding> {
	const [old, now] = [versions.old.$defs[place], versions.now.$defs[place]];
	if (old === undefined && now === undefined) return;
	const isUpcast = hasNewUpcaster(before, after);
	// Services that know no input send none, not even an empty one.
	if (old === undefined && !isUpcast) yield breaking(place, 'is new', ['services']);
	const pair = { old: old ?? NOTHING, now: now ?? NOTHING };
	for (const difference of differencesOf(versions, place, pair)) {
		yield* evaluateAll(difference, callersOf(before), (party) => {
			const verdict = verdictOf(difference.forward, ['fits', 'omits']);
			if (party !== 'services' || before.kind !== 'command') return verdict;
			// A waiting job gets the default of the day on which it runs.
			return difference.changesMeaning ? 'undecidable' : softened(verdict, isUpcast);
		});
	}
	// Requests through the gateway carry no schema version.
	const gateway = gatewayOf(callersOf(before));
	if (isUpcast && gateway.length > 0)
		yield { verdict: 'undecidable', place, text: 'is not upcast at the gateway', affects: gateway };
}

interface Result {
	readonly callers: readonly Party[];
	/** Whether results are kept for callers that retry the command. */
	readonly isRecorded: boolean;
}

/** Results travel from the new service to old callers, and recorded ones from the old service to new callers. */
function* outputFindings(
	versions: Versions,
	place: string,
	{ callers, isRecorded }: Result,
): Iterable<Finding> {
	const [old, now] = [versions.old.$defs[place], versions.now.$defs[place]];
	if (old === undefined && now === undefined) return;
	if (old === undefined) {
		const affects = callers.filter((party) => party === 'GraphQL');
		yield affects.length > 0 ? breaking(place, 'is new', affects) : isNew(place);
		return;
	}
	if (now === undefined) {
		yield gone(place, callers);
		return;
	}
	for (const difference of differencesOf(versions, place, { old, now })) {
		yield* evaluateAll(difference, callers, (party) => {
			// A query of GraphQL names the fields that it wants.
			const harmless =
				party === 'GraphQL' ? (['fits', 'drops'] as const) : (['fits', 'drops', 'omits'] as const);
			return verdictOf(difference.backward, harmless);
		});
		if (isRecorded)
			yield* evaluateAll(difference, ['recorded results'], () => storedVerdict(difference.forward));
	}
}

/** New events travel to old subscribers. Durable ones of a newer schema version wait until those are updated. */
function* subscriberFindings(
	versions: Versions,
	name: string,
	old: LockedEvent,
	now: LockedEvent,
): Iterable<Finding> {
	const waits = hasNewUpcaster(old, now) && now.reach === undefined;
	if (hasNewUpcaster(old, now) && !waits) {
		const text = 'is lost for subscribers that are not updated yet';
		yield { verdict: 'undecidable', place: name, text, affects: ['subscribers'] };
	}
	for (const difference of dataDifferences(versions, name)) {
		yield* evaluateAll(difference, ['subscribers'], () =>
			softened(verdictOf(difference.backward, ['fits', 'drops', 'omits']), waits),
		);
	}
}

/** Events of the log travel to new readers. Without a new upcaster, each one must keep all its fields and their meaning. */
function* storedEventFindings(
	versions: Versions,
	name: string,
	old: LockedUpcasters,
	now: LockedUpcasters,
): Iterable<Finding> {
	yield* upcasterFindings(name, upcasterChanges(old, now), 'stored events');
	const isUpcast = hasNewUpcaster(old, now);
	for (const difference of dataDifferences(versions, name)) {
		const fit = difference.changesMeaning ? 'fails' : difference.forward;
		yield* evaluateAll(difference, ['stored events'], () =>
			softened(verdictOf(fit, ['fits', 'omits']), isUpcast),
		);
	}
}

function dataDifferences(versions: Versions, event: string): readonly Difference[] {
	const place = `${event}.data`;
	const pair = { old: versions.old.$defs[place], now: versions.now.$defs[place] };
	return differencesOf(versions, place, pair);
}

const verdictOfUpcasters: Readonly<Record<UpcasterChange['kind'], Verdict>> = {
	added: 'compatible',
	// It may be a fix, or the next step written over the last one.
	edited: 'undecidable',
	moved: 'breaking',
	removed: 'breaking',
};

function upcasterFindings(
	place: string,
	changes: readonly UpcasterChange[],
	party: Party,
): readonly Finding[] {
	return changes.map(({ kind, text }) => {
		const verdict = verdictOfUpcasters[kind];
		return { verdict, place, text, affects: verdict === 'compatible' ? [] : [party] };
	});
}

function hasNewUpcaster(old: LockedUpcasters, now: LockedUpcasters): boolean {
	return upcasterChanges(old, now).some(({ kind }) => kind === 'added');
}

/** Only a person can decide whether an upcaster covers a breaking difference. */
function softened(verdict: Verdict, isUpcast: boolean): Verdict {
	return isUpcast && verdict === 'breaking' ? 'undecidable' : verdict;
}

function verdictOf(fit: Fit, harmless: readonly Fit[]): Verdict {
	if (fit === 'unknown') return 'undecidable';
	return harmless.includes(fit) ? 'compatible' : 'breaking';
}

/** Recorded results are returned without fields that were added later: the code that reads them has to cope. */
function storedVerdict(fit: Fit): Verdict {
	if (fit === 'lacks' || fit === 'unknown') return 'undecidable';
	return fit === 'fails' ? 'breaking' : 'compatible';
}

function* evaluateAll(
	{ place, text, only }: Difference,
	parties: readonly Party[],
	evaluate: (party: Party) => Verdict,
): Iterable<Finding> {
	for (const party of parties) {
		if (only !== undefined && only !== party) continue;
		const verdict = evaluate(party);
		if (only !== undefined && verdict === 'compatible') continue;
		yield { verdict, place, text, affects: verdict === 'compatible' ? [] : [party] };
	}
}
