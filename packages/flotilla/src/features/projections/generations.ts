import { includes, type LogExtent, type Mark, standingOf } from '../events/model/epochs.ts';
import type { Projection } from './definition.ts';
import { haveSameUpcasters } from './stored-definition.ts';
import type { GenerationId } from './table-names.ts';

/** Positions in logs, by name of the emitting service. A missing one is 0. */
export type Cursors = Readonly<Record<string, number>>;

/**
 * One set of the tables of a projection. It is `building` until it has caught up, `live` while queries read it, and
 * `retired` until it is dropped. A version has at most one that builds, and one that is live.
 */
export interface Generation extends GenerationId, Failure {
	readonly state: 'building' | 'live' | 'retired';
	/** The tables have exactly the events up to these positions. */
	readonly cursors: Cursors;
	/** The cursors with their epochs. Read them with `cursorIn`. */
	readonly marks: Readonly<Record<string, Mark | 'lost'>>;
	/** Its tables and events, as JSON. */
	readonly definition: string;
	/** How many positions it has read. */
	readonly positionsRead: number;
	readonly createdAtMs: number;
}

/** The failure of a generation at its next event. */
export interface Failure {
	/** `undefined` if there is no failure. */
	readonly error: string | undefined;
	/** Consecutive failed attempts. An operator's retry sets them to 0. */
	readonly attempts: number;
	/** Whether it waits for an operator. */
	readonly hasFailed: boolean;
}

/** Where a generation is in a log; `lost` if that log went back to before it. */
export function cursorIn({ cursors, marks }: Generation, source: string): Mark | 'lost' {
	const [position = 0, mark] = [cursors[source], marks[source]];
	if (mark === 'lost' || mark?.position === position) return mark;
	return { position, epoch: undefined };
}

/** Whether a log that was read at a cursor shows that it went back to before it. */
export function isLost(cursor: Mark, extent: LogExtent): boolean {
	const standing = standingOf(cursor, extent);
	return standing === 'lost' || standing === 'beyond';
}

/** Whether an earlier release has seen a log go back, and has left the rebuild to an operator. */
export function awaitsRebuild({ error }: Failure, source: string): boolean {
	return error === `the log of ${source} ends before the cursor: rebuild the projection`;
}

/** Whether the tables of a generation have the event at a mark. */
export function hasApplied(generation: Generation, source: string, wanted: Mark): boolean {
	const cursor = cursorIn(generation, source);
	return cursor !== 'lost' && includes(cursor, wanted);
}

/** Whether queries can switch from one generation to another without going back, unless a log has done so itself. */
export function mayReplace(built: Generation, { cursors, marks }: Generation): boolean {
	const kept = Object.entries(cursors).filter(([source]) => marks[source] !== 'lost');
	return hasReached(built.cursors, Object.fromEntries(kept));
}

/** The state of a generation that has an error, as operators see it. */
export function failureStateOf(failure: Failure): 'retrying' | 'failed' {
	return failure.hasFailed ? 'failed' : 'retrying';
}

/** Identifies a generation for operators. */
export function failedProjectionId({ projection, number }: GenerationId): string {
	return `${projection}/${number}`;
}

/** The code of a projection. A new upcaster of its events makes another version, as a raised number does. */
export type Version = Pick<Projection, 'name' | 'version' | 'definition'>;

function isOf(generation: Generation, { name, version, definition }: Version): boolean {
	return (
		generation.projection === name &&
		generation.version === version &&
		generation.definition === definition
	);
}

/** The generations to which this version applies events, the live one first. */
export function maintained(all: readonly Generation[], code: Version): Generation[] {
	return all
		.filter((one) => isOf(one, code) && one.state !== 'retired')
		.sort((left, right) => left.number - right.number);
}

/** The generation that queries of this version read: its own, or until that is built, that of another one with the same upcasters. */
export function readable(all: readonly Generation[], code: Version): Generation | undefined {
	const live = liveOf(all, code);
	return (
		live.find((one) => isOf(one, code)) ??
		live.findLast((one) => haveSameUpcasters(one.definition, code.definition))
	);
}

/** Whether only other versions have built the projection. */
export function isBeingReplaced(all: readonly Generation[], code: Version): boolean {
	const live = liveOf(all, code);
	return live.length > 0 && !live.some((one) => isOf(one, code));
}

export function liveOf(all: readonly Generation[], { name }: Version): readonly Generation[] {
	return all.filter((one) => one.projection === name && one.state === 'live');
}

export function hasReached(cursors: Cursors, wanted: Cursors): boolean {
	return Object.entries(wanted).every(([source, position]) => (cursors[source] ?? 0) >= position);
}

/** The generations that the projections of this process neither read nor write. */
export function unneeded(all: readonly Generation[], running: readonly Version[]): Generation[] {
	const needed = running.flatMap((one) => [...maintained(all, one), readable(all, one)]);
	return all.filter((one) => !needed.includes(one));
}
