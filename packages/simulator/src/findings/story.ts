import { faults } from 'flotilla/engine';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { MessageRecord } from '../network/message-log.ts';
import type { Finding } from './investigate.ts';

/** The relevant part of a run: the messages related to the failure. */
export interface Story {
	/** The messages in the order of sending. Others are omitted between two parts. */
	readonly parts: readonly (readonly MessageRecord[])[];
	/** The number of related messages that were omitted. */
	readonly leftOut: number;
	/**
	 * The ids in the failure's message. If there are any, only messages with one of them are
	 * included.
	 */
	readonly about: readonly string[];
}

/** Messages that belong together: a transaction, or a call with its reply. */
interface Unit {
	readonly messages: MessageRecord[];
	/** Whether it contains work of the services, not only of the platform. */
	isRelevant: boolean;
	/** Whether the last statement was one of the platform. */
	isUpkeep: boolean;
	commits: boolean;
}

/** Statements of the platform, and statements around a transaction. */
const UPKEEP =
	/flotilla_|sqlite_schema|pg_table_is_visible|pg_index\b|pg_backend_pid|'search_path'|^(end|listen|lock|script|open session|autocommit|notify|notified|rows|done)$/;
/** Frames that only maintain a connection or acknowledge an event. */
const KEEPING =
	/^(greeting|hello|welcome|closing|ping|pong|draining|credit|subscribe|replay #\d+$|reply #\d+$|\d+ bytes$|end$)/;

const ID =
	/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<=')[^'\n]{2,60}(?=')|(?<=")[^"\n]{2,60}(?=")/gi;
const IDS_MAX = 3;

/**
 * Selects the messages that explain a failure. Omits leases, polls, acknowledgements and empty
 * replies. If the failure contains ids, such as that of an order, it keeps only transactions and
 * calls with one of them. If too many remain, it keeps the last writes to them and the messages
 * closest to a fault or to the failure.
 *
 * @param messagesMax The maximum number of messages.
 */
export function storyOf(finding: Finding, messagesMax: number): Story {
	const { failure, report } = finding;
	const units = unitsOf(report.messages).filter(({ isRelevant }) => isRelevant);
	const about = idsIn(`${failure.name} ${failure.message}`).filter((id) =>
		units.some((unit) => mentions(unit, id)),
	);
	const chosen = units.filter(
		(unit) => about.length === 0 || about.some((id) => mentions(unit, id)),
	);
	const messages = messagesOf(chosen);
	const writes = about.length === 0 ? [] : messagesOf(chosen.filter(({ commits }) => commits));
	const last = new Set(writes.slice(-Math.floor(messagesMax / 2)));
	const moments = momentsOf(finding);
	const distanceMs = (message: MessageRecord): number =>
		last.has(message) ? -1 : Math.min(...moments.map((atMs) => Math.abs(atMs - message.sentAtMs)));
	const parts = closest(messages, distanceMs, messagesMax);
	return { parts, leftOut: messages.length - parts.flat().length, about };
}

function messagesOf(units: readonly Unit[]): readonly MessageRecord[] {
	return units
		.flatMap(({ messages }) => messages)
		.sort((left, right) => left.sentAtMs - right.sentAtMs);
}

/**
 * Returns the times of the faults and of the failure. A condition that was never met has no time.
 */
function momentsOf({ faults: struck, failure }: Finding): readonly number[] {
	const moments = struck.filter(({ fault }) => !LASTING.includes(fault)).map(({ atMs }) => atMs);
	const isLate = failure.kind === 'eventually' || failure.kind === 'no progress';
	return isLate && moments.length > 0 ? moments : [...moments, failure.atMs];
}

/** Faults that last for the whole run, which have no time either. */
const LASTING: readonly string[] = ['clock.offset', 'clock.drift'];

/** Returns the messages with the smallest distances, split at gaps. */
function closest(
	messages: readonly MessageRecord[],
	distanceMs: (message: MessageRecord) => number,
	most: number,
): readonly (readonly MessageRecord[])[] {
	const taken = new Set(
		messages
			.map((message, index) => ({ index, distanceMs: distanceMs(message) }))
			.sort((left, right) => left.distanceMs - right.distanceMs)
			.slice(0, most)
			.map(({ index }) => index),
	);
	const parts: MessageRecord[][] = [];
	for (const [index, message] of messages.entries()) {
		if (!taken.has(index)) continue;
		if (taken.has(index - 1)) parts.at(-1)?.push(message);
		else parts.push([message]);
	}
	return parts;
}

function idsIn(text: string): readonly string[] {
	return [...new Set(text.match(ID) ?? [])].slice(0, IDS_MAX);
}

function mentions({ messages }: Unit, id: string): boolean {
	return messages.some(({ text }) => text.includes(id));
}

function unitsOf(messages: readonly MessageRecord[]): readonly Unit[] {
	const units: Unit[] = [];
	const open = new Map<string, Unit>();
	for (const message of messages) {
		const isOfDatabase = isDatabase(message.from) || isDatabase(message.to);
		const [exchange = ''] = /#\d+/.exec(message.text) ?? [];
		const key = `${message.connection}${isOfDatabase ? '' : exchange}`;
		let unit = open.get(key);
		if (unit === undefined) {
			unit = { messages: [], isRelevant: false, isUpkeep: false, commits: false };
			open.set(key, unit);
			units.push(unit);
		}
		if (isOfDatabase) addOfDatabase(unit, message);
		else if (!KEEPING.test(message.text)) add(unit, message);
		if (isOfDatabase && isLast(unit, message)) open.delete(key);
	}
	return units;
}

function addOfDatabase(unit: Unit, message: MessageRecord): void {
	const { text } = message;
	if (isDatabase(message.to)) {
		if (text !== 'commit') unit.isUpkeep = UPKEEP.test(text);
		unit.commits ||= text === 'commit';
		if (text === 'commit') unit.messages.push(message);
		else if (!unit.isUpkeep) add(unit, message);
	} else if (text === 'done' && unit.commits) unit.messages.push({ ...message, text: 'committed' });
	else if (text.startsWith('rejected')) {
		if (unit.isRelevant || !unit.isUpkeep) add(unit, message);
	} else if (text.startsWith('rows ') && !unit.isUpkeep) add(unit, message);
}

function add(unit: Unit, message: MessageRecord): void {
	unit.messages.push(message);
	unit.isRelevant = true;
}

/** Whether a message ends its transaction. */
function isLast({ commits }: Unit, { to, text }: MessageRecord): boolean {
	return isDatabase(to)
		? text === 'end'
		: text.startsWith('rejected') || (commits && text === 'done');
}

export function isDatabase(machine: string): boolean {
	return machine.startsWith('db-');
}

/** Whether a message is a reply. */
export function isResponse(text: string): boolean {
	return /^(reply|rejection|error|item|rows|rejected|committed)\b/.test(text);
}

/** UUIDs, ids of calls, and digests. */
const LONG_ID =
	/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{16,}(?:-[0-9a-f]{16,})*\b/gi;

/**
 * Shortens each id to its beginning and end. Ids of the same time (UUIDv7) or trace (calls) begin
 * alike, so the beginning alone would not distinguish them.
 */
export function withShortIds(text: string): string {
	return text.replaceAll(LONG_ID, (id) => `${id.slice(0, 8)}…${id.slice(-4)}`);
}

/** Describes a fault. The text of some faults only says where they struck. */
export function faultText({ fault, text }: FaultRecord): string {
	return text.includes(' ') ? `${fault}: ${text}` : `${fault}: ${text}: ${faults[fault]}`;
}
