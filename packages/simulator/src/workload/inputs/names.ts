import type { Operation } from 'flotilla/internal';
import { memoized } from '../../kernel/collections.ts';
import type { Scalar } from '../entity.ts';

/** Splits a name into its words, in lower case and singular: `roomIds` gives `room` and `id`. */
export function wordsOf(name: string): readonly string[] {
	return meaningOf(name).words;
}

interface Meaning {
	readonly words: readonly string[];
	readonly thing: string | undefined;
	readonly isKey: boolean;
}

/** Every field of every input is compared with all that is remembered. */
const meanings = new Map<string, Meaning>();

function meaningOf(name: string): Meaning {
	return meanings.getOrInsertComputed(name, () => {
		const words = split(name);
		const thing = words.findLast((word) => word !== 'id');
		return { words, thing, isKey: KEY_WORDS.has(words.at(-1) ?? '') };
	});
}

function split(name: string): readonly string[] {
	return name
		.replaceAll(/([a-z0-9])([A-Z])/g, '$1 $2')
		.toLowerCase()
		.split(/[^a-z0-9]+/)
		.filter((word) => word !== '')
		.map((word) => word.replace(/ies$/, 'y').replace(/(?<=\w\w[^su])s$|(?<=sku)s$/, ''));
}

/** The words that may name the thing that an operation is about. */
export const topicOf: (operation: Operation) => readonly string[] = memoized(
	({ service, name, http }) => {
		const path = (http?.path ?? '')
			.slice(http?.shape.prefix?.length)
			.replaceAll(/^\/v\d+|\{[^}]*\}/g, '');
		return [...wordsOf(name).slice(1), ...wordsOf(path), ...wordsOf(service)];
	},
);

export function deletes({ name, http }: Operation): boolean {
	return http?.method === 'DELETE' || /^(?:delete|remove|erase)/.test(name);
}

/** Whether the name of a command suggests that few others succeed for its data afterwards. */
export function ends(operation: Operation): boolean {
	const [verb = ''] = wordsOf(operation.name);
	// An offer is withdrawn once, but an amount many times.
	if (verb === 'withdraw') return Object.keys(operation.input?.json.properties ?? {}).every(isKey);
	return deletes(operation) || ENDING.test(verb);
}

const ENDING =
	/^(?:cancel|close|void|reject|decline|revoke|terminate|archive|deactivate|suspend|retire|abort|unsubscribe|block|ban|disable|freeze|discontinue|unpublish|offboard|discharge|dismiss|decommission|deregister|unregister|unenroll|evict|expel|resign|abandon|discard|destroy|purge)$/;

/** Whether the name of a command suggests that later ones use up its amounts, as after `topUp` or `createBudget`. */
export function supplies(operation: Operation): boolean {
	const name = wordsOf(operation.name).join(' ');
	const [thing = ''] = topicOf(operation);
	return SUPPLYING.test(name) || (CREATING.test(name) && SUPPLY.test(thing));
}

const SUPPLYING = /^(?:top ?up|deposit|fund|credit|recharge|grant|(?:re)?stock|replenish|refill)\b/;
const CREATING = /^(?:create|open|add|set|issue|buy|load|receive)\b/;
const SUPPLY = /^(?:budget|account|wallet|fund|credit|balance|allowance|quota|stock|inventory)$/;

/** Whether a command seems to give its caller a row that others need, as `join` or a `topUp` without an id does. */
export function setsUpCaller(operation: Operation): boolean {
	const { kind, auth, name, input } = operation;
	if (kind !== 'command' || auth === undefined || auth === 'public') return false;
	if (Object.keys(input?.json.properties ?? {}).some(isKey)) return false;
	return JOINING.test(wordsOf(name).join(' ')) || supplies(operation);
}

const JOINING =
	/^(?:join|enroll?|register|sign ?up|onboard|(?:create|set up|save) (?:profile|member(?:ship)?))$/;

/** A field of an input or a response. */
export interface Field {
	readonly name: string;
	/** See `topicOf`. It includes the names of the objects around the field. */
	readonly topic: readonly string[];
}

/** A field of an input, with a value that it has or can take. */
export interface Match {
	readonly field: Field;
	readonly value: Scalar;
}

const KEY_WORDS: ReadonlySet<string> = new Set([
	'id',
	'key',
	'code',
	'sku',
	'slug',
	'ref',
	'number',
	'no',
	'token',
	'from',
	'to',
]);

export function isKey(name: string): boolean {
	return meaningOf(name).isKey;
}

const PERSON =
	/user|customer|member|owner|subject|employee|person|author|assignee|invitee|manager|by$/i;

export function namesPerson(name: string): boolean {
	return PERSON.test(name);
}

/** How likely a value of the field `known` is right for the field `wanted`, by their names: 0 to 10. */
export function affinityOf(wanted: Field, known: Field): number {
	const [left, right] = [thingOf(wanted), thingOf(known)];
	// `from` and `to` do not say what they name, but it is mostly a thing of their service.
	if (
		(left === 'from' || left === 'to') &&
		left !== right &&
		known.topic.at(-1) === wanted.topic.at(-1)
	)
		return isKey(known.name) ? 5 : 2;
	if (left === undefined && right === undefined) {
		return known.topic[0] === wanted.topic[0]
			? 10
			: known.topic.some((word) => wanted.topic.includes(word))
				? 5
				: 1;
	}
	if (left === undefined)
		return wanted.topic.includes(right as string) ? 8 : 0.3 * Number(isKey(known.name));
	if (right === undefined) return known.topic.includes(left) ? 10 : isKey(wanted.name) ? 1 : 0.1;
	if (wanted.name === known.name) return 10;
	if (left === right && areKeysOfOthers(wanted, known)) return 3;
	if (left === right) return wordsOf(wanted.name).join() === wordsOf(known.name).join() ? 10 : 6;
	return isKey(wanted.name) && isKey(known.name) ? 0.2 : 0;
}

/** Such as `orderCode` and `deliveryCode`, but not `inviteToken` and `invitationToken`. */
function areKeysOfOthers(one: Field, other: Field): boolean {
	const [left, right] = [keyedThingOf(one), keyedThingOf(other)];
	return left !== undefined && right !== undefined && left.slice(0, 5) !== right.slice(0, 5);
}

/** Words that give the role of a thing instead of its kind. */
const ROLE = /^(?:source|target|origin|destination|parent|old|new|other)$/;

/** `order` for `orderCode`; `undefined` for `code` and `fromCode`. */
export function keyedThingOf({ name }: Field): string | undefined {
	return wordsOf(name).findLast((word) => !KEY_WORDS.has(word) && !ROLE.test(word));
}

/** `account` for `toAccountId`; `undefined` for `id`. */
export function thingOf({ name }: Pick<Field, 'name'>): string | undefined {
	return meaningOf(name).thing;
}
