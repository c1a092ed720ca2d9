import { hex } from '../../context/hex.ts';
import { issue } from '../../database/session/issue.ts';
import { sql } from '../../database/statements/sql.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { SqlSession } from '../../host/database.ts';
import type { Model } from './fold.ts';
import { aggregateLimits } from './limits.ts';

/** The state of a stream after some events. It only saves time: any snapshot may be deleted. */
export interface Snapshot {
	readonly version: number;
	readonly atMs: number;
	/** The persons that have fields in those events. */
	readonly persons: readonly string[];
	/** JSON. With persons it is encrypted under all their keys together, so each erasure makes it unreadable. */
	readonly state: string;
}

/** A stream, and the code that folds it. */
export interface SnapshotKey {
	readonly stream: string;
	readonly codeHash: string;
}

/**
 * A hash of everything that decides about the state.
 *
 * @param release Identifies the code that the functions of the definition refer to, unless its `revision` does.
 */
export function codeHashOf(crypto: Cryptography, model: Model, release: () => string): string {
	const events = [...model.events.values()].map(({ name, data, upcasters, unversioned }) => [
		name,
		data.json,
		upcasters.map(String),
		unversioned,
		String(model.evolve[name]),
	]);
	const parts = [model.revision ?? release(), model.state.json, model.initial, events];
	return hex(crypto.digest(JSON.stringify(parts)));
}

export async function readSnapshot(
	session: SqlSession,
	{ stream, codeHash }: SnapshotKey,
): Promise<Snapshot | undefined> {
	const { rows } = await session.query(sql`
		select version, at_ms, persons, state from flotilla_snapshots
		where stream = ${stream} and code_hash = ${codeHash}`);
	return rows.map((row) => ({
		version: Number(row.version),
		atMs: Number(row.at_ms),
		persons: JSON.parse(String(row.persons)),
		state: String(row.state),
	}))[0];
}

export function writeSnapshot(
	session: SqlSession,
	{ stream, codeHash }: SnapshotKey,
	{ version, atMs, persons, state }: Snapshot,
): void {
	issue(
		session,
		sql`
		insert into flotilla_snapshots (stream, code_hash, version, at_ms, persons, state)
		values (${stream}, ${codeHash}, ${version}, ${atMs}, ${JSON.stringify(persons)}, ${state})
		on conflict (stream) do update set code_hash = excluded.code_hash, version = excluded.version,
			at_ms = excluded.at_ms, persons = excluded.persons, state = excluded.state`,
	);
}

/** A snapshot in memory. */
export interface CachedSnapshot extends Snapshot {
	/** The hash of its last event. A transaction that is rolled back leaves an entry that matches no head. */
	readonly hash: string;
	/** The version of the usable snapshot in the database, as far as this process knows; 0 for none. */
	readonly savedVersion: number;
}

/** The characters that an entry, and each of its persons, count for beside the state. */
const overheadLength = 256;

/** The latest states of the streams of a service, in two generations: the old one is dropped when the new one is full. */
export class SnapshotCache {
	#recent = new Map<string, CachedSnapshot>();
	#old = new Map<string, CachedSnapshot>();
	#recentLength = 0;

	get(stream: string): CachedSnapshot | undefined {
		return this.#recent.get(stream) ?? this.#old.get(stream);
	}

	set(stream: string, snapshot: CachedSnapshot): void {
		this.#recentLength += lengthOf(snapshot) - lengthOf(this.#recent.get(stream));
		if (this.#recentLength > aggregateLimits.cacheLength / 2) {
			[this.#old, this.#recent] = [this.#recent, new Map()];
			this.#recentLength = lengthOf(snapshot);
		}
		this.#recent.set(stream, snapshot);
	}
}

function lengthOf(snapshot: Snapshot | undefined): number {
	return snapshot === undefined
		? 0
		: snapshot.state.length + overheadLength * (1 + snapshot.persons.length);
}
