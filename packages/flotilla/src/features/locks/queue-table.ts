import { givenId } from '../../context/tenant-ids.ts';
import { type Grant, readGrants } from '../../database/leases/lease-table.ts';
import { singleStatement } from '../../database/session/single-statement.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import {
	decodeClaim,
	encodeClaim,
	type LockClaim,
	type QueuedClaim,
} from '../../host/lock-store.ts';

/** Part of the stored format, like the hash in `counterOf`: with another counter, the tokens of a lock would fall. */
const COUNTERS = 1_024;

const selectClaims = sql`select name, holder, renewal, lock_name, token from flotilla_leases`;

/** The row of a claim. */
export function grantOf(claim: LockClaim): Grant {
	return { name: `claim/${claim.id}`, holder: encodeClaim(claim) };
}

/** The row that names the holder of a lock of another store. */
export function recordOf({ name, id }: LockClaim): Grant {
	return { name: `holder/${name}`, holder: id };
}

/** The claim of a row. */
export function claimOf({ holder, token }: SqlRow): QueuedClaim {
	return { ...decodeClaim(String(holder)), token: Number(token) };
}

/** Appends a claim, and returns the queue that ends with it. Closes the fence of a holder from another store. */
export function append(database: Database, claim: LockClaim): Promise<readonly SqlRow[]> {
	const { name, holder } = grantOf(claim);
	return commit(database, [
		raiseCounter(claim.name),
		sql`delete from flotilla_leases where name = ${recordOf(claim).name}`,
		sql`
			insert into flotilla_leases (name, holder, renewal, lock_name, token)
			values (${name}, ${holder}, 1, ${claim.name},
				(select token from flotilla_lock_tokens where counter = ${counterOf(claim.name)}))`,
		selectQueue(claim.name),
	]);
}

/**
 * Records the holder from another store, and closes the fences of all others. During a rollout that changes the store,
 * those include the claims in this database.
 */
export async function recordHolder(database: Database, claim: LockClaim): Promise<void> {
	const { name, holder } = recordOf(claim);
	await commit(database, [
		sql`
			insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, 1)
			on conflict (name) do update set holder = excluded.holder`,
		// Orders this transaction and `append`, so that the later one sees the row of the earlier one.
		raiseCounter(claim.name),
		sql`delete from flotilla_leases where lock_name = ${claim.name}`,
	]);
}

/** Runs statements that delete claims of a lock, and returns the claim that holds it afterwards. */
export async function remove(
	database: Database,
	lock: string,
	deletions: readonly Sql[],
): Promise<SqlRow | undefined> {
	// A deletion may wait for a fenced transaction, so it comes before the counter, which other locks need too.
	const statements = [...deletions, raiseCounter(lock), sql`${selectQueue(lock)} limit 1`];
	return (await commit(database, statements))[0];
}

/** A condition on the row of a claim. A holder fails it if the database has lost the end of an earlier claim. */
export const isFirstInQueue: Sql = sql`not exists (
	select 1 from flotilla_leases as earlier
	where earlier.lock_name = flotilla_leases.lock_name and earlier.token < flotilla_leases.token)`;

/** Reads the queue of a lock, the holder first. */
export function readQueue(database: Database, lock: string): Promise<readonly SqlRow[]> {
	return readGrants(database, selectQueue(lock));
}

/** Reads the claims of all locks, each holder before its waiters. */
export function readClaims(database: Database): Promise<readonly SqlRow[]> {
	return readGrants(database, sql`${selectClaims} where lock_name is not null order by token`);
}

function selectQueue(lock: string): Sql {
	return sql`${selectClaims} where lock_name = ${lock} order by token`;
}

/**
 * The row of the counter stays locked until the commit. So the claims of a lock commit in the order of their tokens, and
 * the query that follows misses none. A sequence would promise neither.
 */
function raiseCounter(lock: string): Sql {
	return sql`
		insert into flotilla_lock_tokens (counter, token) values (${counterOf(lock)}, 1)
		on conflict (counter) do update set token = flotilla_lock_tokens.token + 1`;
}

/** Leaves out the tenant, so that the tokens of its locks continue those from before locks had one. */
function counterOf(stored: string): number {
	const lock = givenId(stored);
	let counter = 0;
	for (let at = 0; at < lock.length; at++)
		counter = (counter * 37 + lock.charCodeAt(at)) % COUNTERS;
	return counter;
}

/**
 * Sends statements together with their COMMIT, so a process that pauses keeps no counter locked. Returns the rows of the
 * last one.
 */
async function commit(database: Database, statements: readonly Sql[]): Promise<readonly SqlRow[]> {
	const results = await singleStatement(database, 'transaction', (session) =>
		Promise.all(statements.map((statement) => session.query(statement))),
	);
	return results.at(-1)?.rows ?? [];
}
