// The instances of a service on a database server share the delivery of its log by a hash of the ordering key. For each
// reader, an instance claims its share in `flotilla_shares`, and keeps a cursor there. The cursor of the reader follows
// the slowest share, and new shares start at it.
//
// A claim replaces all that overlap it. Its former holder may still deliver the events that it has in memory, which is
// harmless: it keeps their order, and subscribers ignore duplicates. But it can no longer read the log, park or release a
// key, or move a cursor.

import { issue } from '../../../database/session/issue.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { type Claim, ClaimLost, type Share } from '../model/share.ts';

const always = sql`1 = 1`;

/** `isInShare` as a condition on the column `key_hash`. */
export function isRowInShare(share: Share | undefined): Sql {
	if (share === undefined || share.count === 1) return always;
	return sql`key_hash % ${share.count} = ${share.index}`;
}

/** A condition that holds until another queue takes over. */
export function isClaimed(reader: string, claim: Claim | undefined): Sql {
	if (claim === undefined) return always;
	return sql`exists (select 1 from flotilla_shares where reader = ${reader} and holder = ${claim.holder})`;
}

/**
 * Claims a share. The transaction must have locked the reader.
 *
 * @param cursor The cursor of the reader, and whether its subscriptions have just changed.
 * @returns The position up to which the reader has seen the keys of the share.
 */
export async function claimShare(
	session: SqlSession,
	reader: string,
	{ index, count, holder }: Claim,
	cursor: { readonly position: number; readonly hasChanged: boolean },
): Promise<number> {
	const outdated = cursor.hasChanged ? always : sql`share_count <> ${count}`;
	issue(session, sql`delete from flotilla_shares where reader = ${reader} and ${outdated}`);
	const { rows } = await session.query(sql`
		insert into flotilla_shares (reader, share_count, share_index, holder, position)
		values (${reader}, ${count}, ${index}, ${holder}, ${cursor.position})
		on conflict (reader, share_count, share_index) do update set holder = excluded.holder
		returning position`);
	return Math.max(cursor.position, Number(rows[0]?.position));
}

/**
 * Keeps a claim valid until the transaction ends.
 *
 * @throws {ClaimLost}
 */
export async function holdClaim(
	session: SqlSession,
	reader: string,
	claim: Claim | undefined,
): Promise<void> {
	if (claim === undefined) return;
	const [, { changes }] = await Promise.all([
		lockCursor(session, reader),
		session.query(
			sql`update flotilla_shares set holder = holder where reader = ${reader} and holder = ${claim.holder}`,
		),
	]);
	if (changes === 0) throw new ClaimLost();
}

/**
 * Advances the cursor of a share, and that of the reader to the slowest share.
 *
 * @throws {ClaimLost}
 */
export async function moveShare(
	session: SqlSession,
	reader: string,
	claim: Claim,
	position: number,
): Promise<void> {
	const slowest = sql`(
		select case when count(*) = ${claim.count} then min(position) end from flotilla_shares
		where reader = ${reader} and share_count = ${claim.count})`;
	const [, { changes }] = await Promise.all([
		lockCursor(session, reader),
		session.query(
			sql`update flotilla_shares set position = ${position} where reader = ${reader} and holder = ${claim.holder}`,
		),
		session.query(
			sql`update flotilla_readers set position = ${slowest} where reader = ${reader} and position < ${slowest}`,
		),
	]);
	if (changes === 0) throw new ClaimLost();
}

/** Every transaction locks the reader before its shares, so none deadlocks. */
function lockCursor(session: SqlSession, reader: string): Promise<unknown> {
	return session.query(
		sql`update flotilla_readers set position = position where reader = ${reader}`,
	);
}
