import { isDeepStrictEqual } from 'node:util';
import { type Body, rejection } from './packet.ts';

/** JSON values by the JSON of their keys. */
export type Store = Map<string, unknown>;

/** Deterministic operations by their type. Only `read` bypasses the log, so it changes nothing. */
export type Workload = Readonly<Record<string, (store: Store, request: Body) => Body>>;

export type WorkloadName = 'lin-kv' | 'txn-list-append' | 'broadcast' | 'unique-ids' | 'g-counter';

/** As in jepsen-io/maelstrom, doc/workloads.md. */
export const workloads: Readonly<Record<WorkloadName, Workload>> = {
	'lin-kv': {
		read(store, { key }) {
			const value = store.get(JSON.stringify(key));
			return value === undefined ? rejection('key-does-not-exist') : { type: 'read_ok', value };
		},
		write(store, { key, value }) {
			if (key === undefined || value === undefined) return rejection('malformed-request');
			store.set(JSON.stringify(key), value);
			return { type: 'write_ok' };
		},
		cas(store, { key, from, to }) {
			const value = store.get(JSON.stringify(key));
			if (to === undefined) return rejection('malformed-request');
			if (value === undefined) return rejection('key-does-not-exist');
			if (!isDeepStrictEqual(value, from)) return rejection('precondition-failed');
			store.set(JSON.stringify(key), to);
			return { type: 'cas_ok' };
		},
	},
	'txn-list-append': {
		txn(store, { txn }) {
			if (!Array.isArray(txn) || !txn.every(isStep)) return rejection('malformed-request');
			const steps = txn.map(([verb, key, element]) => {
				if (verb === 'r') return [verb, key, store.get(JSON.stringify(key)) ?? null];
				append(store, JSON.stringify(key), element);
				return [verb, key, element];
			});
			return { type: 'txn_ok', txn: steps };
		},
	},
	broadcast: {
		read: (store) => ({ type: 'read_ok', messages: store.get('messages') ?? [] }),
		broadcast(store, { message }) {
			if (message === undefined) return rejection('malformed-request');
			append(store, 'messages', message);
			return { type: 'broadcast_ok' };
		},
	},
	'unique-ids': { generate: (store) => ({ type: 'generate_ok', id: add(store, 1) }) },
	'g-counter': {
		read: (store) => ({ type: 'read_ok', value: store.get('sum') ?? 0 }),
		add(store, { delta }) {
			if (!Number.isSafeInteger(delta)) return rejection('malformed-request');
			add(store, Number(delta));
			return { type: 'add_ok' };
		},
	},
};

function isStep(step: unknown): boolean {
	return Array.isArray(step) && step.length === 3 && ['r', 'append'].includes(step[0]);
}

/** Copies the list, because an earlier read of the same transaction may hold it. */
function append(store: Store, key: string, element: unknown): void {
	store.set(key, [...((store.get(key) ?? []) as unknown[]), element]);
}

function add(store: Store, delta: number): number {
	const sum = Number(store.get('sum') ?? 0) + delta;
	store.set('sum', sum);
	return sum;
}
