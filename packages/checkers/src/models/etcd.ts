import type { Operation } from '../history/operation.ts';
import { hashText, hashValue, mix } from './hashing.ts';
import { type Model, rejected, type Value } from './model.ts';
import { showCall, showValue } from './showing.ts';

/** A single step, alone or in a transaction. */
export type EtcdStep =
	| { readonly kind: 'get'; readonly key: string }
	| { readonly kind: 'put'; readonly key: string; readonly value: Value }
	| { readonly kind: 'delete'; readonly key: string };

/** A compare of a transaction; revision 0 means that the key is absent. */
export interface EtcdCompare {
	readonly key: string;
	readonly modRevision: number;
}

/** A transaction of etcd: the comparisons decide which steps run. */
export interface EtcdTransaction {
	readonly kind: 'txn';
	readonly compare: readonly EtcdCompare[];
	readonly success: readonly EtcdStep[];
	readonly failure?: readonly EtcdStep[];
}

/** A request to etcd: one step, or a transaction of several. */
export type EtcdInput = EtcdStep | EtcdTransaction;

/** The value and revisions that a get returned. Absent fields are not checked. */
export interface EtcdKeyValue {
	readonly value: Value;
	readonly modRevision?: number;
	readonly createRevision?: number;
	readonly version?: number;
}

/**
 * The response to a step. `get`: `found`, `null` if the key is absent. `delete`: `deleted`, 0 or 1.
 */
export interface EtcdResponse {
	readonly found?: EtcdKeyValue | null;
	readonly deleted?: number;
}

/** The response to a request. Absent fields are not checked. */
export interface EtcdOutput extends EtcdResponse {
	/** The revision of the store at the response; for a write, its own revision. */
	readonly revision?: number;
	/** `txn`: whether all comparisons held. */
	readonly succeeded?: boolean;
	/** `txn`: the responses to the steps that ran. */
	readonly responses?: readonly EtcdResponse[];
}

type StoredKey = Required<EtcdKeyValue>;

interface EtcdState {
	readonly revision: number;
	readonly keys: ReadonlyMap<string, StoredKey>;
	/** The exclusive or of the hashes of all keys, updated at each step. */
	readonly digest: number;
}

/**
 * The key-value store of etcd. Each transaction that writes increments the revision of the whole
 * store, and each response contains it. Because of this revision, all keys are one object.
 */
export function etcd({
	initialRevision = 1,
}: {
	/** The revision of the store before the first operation; a new store has 1. */
	readonly initialRevision?: number;
} = {}): Model<EtcdState, EtcdInput, EtcdOutput> {
	return {
		name: 'etcd',
		init: { revision: initialRevision, keys: new Map(), digest: 0 },
		step,
		changesNothing: (input, output) => {
			if (input.kind === 'get') return true;
			if (input.kind === 'delete') return output.deleted === 0;
			return input.kind === 'txn' && output.succeeded === false && !input.failure?.some(isWrite);
		},
		equals: (a, b) =>
			a === b ||
			(a.revision === b.revision &&
				a.digest === b.digest &&
				a.keys.size === b.keys.size &&
				[...a.keys].every(([key, stored]) => foundAgrees(stored, b.keys.get(key)))),
		hash: ({ revision, digest }) => mix(digest, revision),
		describe,
		describeState: ({ revision, keys }) => {
			const shown = [...keys].map(
				([key, { value, modRevision }]) => `${key}=${showValue(value)}@${modRevision}`,
			);
			return `revision ${revision} {${shown.sort().join(', ')}}`;
		},
	};
}

function step(
	state: EtcdState,
	input: EtcdInput,
	output: EtcdOutput | undefined,
): EtcdState | typeof rejected {
	const holds =
		input.kind !== 'txn' ||
		input.compare.every(
			({ key, modRevision }) => (state.keys.get(key)?.modRevision ?? 0) === modRevision,
		);
	const branch =
		input.kind === 'txn' ? (holds ? input.success : (input.failure ?? [])) : ([input] as const);
	const { after, responses } = run(state, branch);
	if (output === undefined) return after;
	if (!agrees(output.revision, after.revision)) return rejected;
	if (input.kind !== 'txn') return responsesAgree([output], responses) ? after : rejected;
	if (!agrees(output.succeeded, holds)) return rejected;
	if (output.responses && !responsesAgree(output.responses, responses)) return rejected;
	return after;
}

const isWrite = ({ kind }: EtcdStep): boolean => kind !== 'get';

/** Runs a step. All writes of a transaction get the same new revision. */
function run(
	state: EtcdState,
	steps: readonly EtcdStep[],
): { after: EtcdState; responses: EtcdResponse[] } {
	const next = state.revision + 1;
	let after = state;
	const results = steps.map((one): EtcdResponse => {
		const stored = after.keys.get(one.key);
		if (one.kind === 'get') return { found: stored ?? null };
		if (one.kind === 'delete') {
			if (stored) after = changed(after, one.key, undefined, next);
			return { deleted: stored ? 1 : 0 };
		}
		const { createRevision, version } = stored ?? { createRevision: next, version: 0 };
		const written = { value: one.value, modRevision: next, createRevision, version: version + 1 };
		after = changed(after, one.key, written, next);
		return {};
	});
	return { after, responses: results };
}

function changed(
	{ keys, digest }: EtcdState,
	key: string,
	stored: StoredKey | undefined,
	revision: number,
): EtcdState {
	const next = new Map(keys);
	if (stored) next.set(key, stored);
	else next.delete(key);
	return {
		revision,
		keys: next,
		digest: digest ^ digestOf(key, keys.get(key)) ^ digestOf(key, stored),
	};
}

function digestOf(key: string, stored: StoredKey | undefined): number {
	if (stored === undefined) return 0;
	const { value, modRevision, createRevision, version } = stored;
	const revisions = mix(mix(mix(createRevision, modRevision), version), hashValue(value));
	return mix(hashText(key), revisions);
}

const agrees = <T>(said: T | undefined, real: T): boolean => said === undefined || said === real;

function responsesAgree(said: readonly EtcdResponse[], real: readonly EtcdResponse[]): boolean {
	return (
		said.length === real.length &&
		said.every(({ found, deleted }, index) => {
			const result = real[index] as EtcdResponse;
			return agrees(deleted, result.deleted) && foundAgrees(found, result.found);
		})
	);
}

function foundAgrees(said: EtcdResponse['found'], real: EtcdResponse['found']): boolean {
	if (!said || !real) return said === undefined || said === (real ?? null);
	return (
		said.value === real.value &&
		agrees(said.modRevision, real.modRevision) &&
		agrees(said.createRevision, real.createRevision) &&
		agrees(said.version, real.version)
	);
}

function describe(operation: Operation<EtcdInput, EtcdOutput>): string {
	const { input, output = {} } = operation;
	const at = output.revision === undefined ? '' : `revision ${output.revision}`;
	if (input.kind !== 'txn') {
		const result = [showResult(output), at].filter((part) => part !== '').join(' at ');
		return showCall(showStep(input), operation, result === '' ? undefined : result);
	}
	const { compare, success, failure = [] } = input;
	const condition = compare.map(({ key, modRevision }) => `${key}@${modRevision}`).join(' and ');
	const otherwise = failure.length === 0 ? '' : ` else ${failure.map(showStep).join(', ')}`;
	const call = `if ${condition || 'true'} then ${success.map(showStep).join(', ')}${otherwise}`;
	const branch = output.succeeded === undefined ? '' : output.succeeded ? 'then' : 'else';
	const results = (output.responses ?? []).map(showResult).filter((part) => part !== '');
	return showCall(call, operation, [branch, ...results, at].filter((part) => part).join(' '));
}

function showStep(one: EtcdStep): string {
	return one.kind === 'put' ? `put ${one.key} ${showValue(one.value)}` : `${one.kind} ${one.key}`;
}

function showResult({ found, deleted }: EtcdResponse): string {
	if (deleted !== undefined) return `${deleted} deleted`;
	if (found === undefined) return '';
	if (found === null) return 'nil';
	const at = found.modRevision === undefined ? '' : `@${found.modRevision}`;
	return `${showValue(found.value)}${at}`;
}
