// The stream of a saga is a list of batches. A reader names its place by the number and the mark of the last one that it has.
// Whenever the batches before a place change, its mark changes or its row goes, so one lookup shows whether a reader must start again.

import { setBased } from '../../../database/statements/set-based.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { sagaLimits } from '../limits.ts';
import type { Writes } from './rows.ts';

/** The place after a batch. */
export interface Place {
	readonly number: number;
	/** Random, because a number is used again after a retry, a failover or a restore. */
	readonly mark: string;
}

/** A step in one run of a saga, and a new mark. */
export interface StreamingStepId {
	readonly saga: string;
	readonly run: number;
	readonly step: string;
	readonly mark: string;
}

/** Appends a batch. Call it after `writeSaga`, which locks the saga. */
export async function appendPieces(
	t: Writes,
	{ saga, run, step, mark }: StreamingStepId,
	value: string,
): Promise<void> {
	await t.run`
		insert into flotilla_saga_pieces (saga, number, run, step, mark, value)
		values (${saga}, coalesce((select max(number) from flotilla_saga_pieces where saga = ${saga}), 0) + 1,
			${run}, ${step}, ${mark}, ${value})`;
}

/** Deletes the batches of a step, and invalidates the places after the first of them. Call it after `writeSaga`. */
export async function retractPieces(
	t: Writes,
	{ saga, run, step, mark }: StreamingStepId,
): Promise<void> {
	const ofStep = sql`flotilla_saga_pieces where saga = ${saga} and run = ${run} and step = ${step}`;
	await t.run`${setBased(sql`
		update flotilla_saga_pieces set mark = ${mark} where saga = ${saga} and number > (select min(number) from ${ofStep})`)}`;
	await t.run`${setBased(sql`delete from ${ofStep}`)}`;
}

/** Deletes the batches from before a run. They are the oldest, so the places after them stay valid. */
export async function trimPieces(t: Writes, saga: string, run: number): Promise<void> {
	await t.run`${setBased(sql`delete from flotilla_saga_pieces where saga = ${saga} and run < ${run}`)}`;
}

export interface PiecesPage {
	/** Whether the batches begin at the start of the stream, instead of at the given place. */
	readonly isFromStart: boolean;
	/** Each value is a JSON list, perhaps encrypted. */
	readonly batches: readonly (Place & { readonly value: string })[];
}

/** Reads the next batches after a place, or the first ones if the place is no longer valid. It needs one snapshot. */
export async function readPieces(
	session: SqlSession,
	saga: string,
	after: Place | undefined,
): Promise<PiecesPage> {
	const found =
		after &&
		(await session.query(sql`
			select 1 as found from flotilla_saga_pieces where saga = ${saga} and number = ${after.number} and mark = ${after.mark}`));
	const number = after !== undefined && found?.rows.length === 1 ? after.number : 0;
	const { rows } = await session.query(sql`
		select number, mark, value from flotilla_saga_pieces where saga = ${saga} and number > ${number}
		order by number limit ${sagaLimits.pageBatches}`);
	return {
		isFromStart: number === 0,
		batches: rows.map((row) => ({
			number: Number(row.number),
			mark: String(row.mark),
			value: String(row.value),
		})),
	};
}
