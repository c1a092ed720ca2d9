import { HistoryError } from '../history/history-error.ts';
import { type EdnForm, nameOf, readEdn } from './edn.ts';
import {
	isEventType,
	type JepsenEvent,
	type JepsenOperation,
	pairEvents,
} from './jepsen-operations.ts';
import { isObject, itemError, type JsonItem, type JsonValue } from './json-items.ts';
import { show } from './json-shape.ts';

/** Whether these are the events of a Jepsen history in JSON. */
export function isJepsenJson([first]: readonly JsonItem[]): boolean {
	return first !== undefined && isEventType(plain(first.value.type));
}

/**
 * Parses a history in EDN, as Jepsen, Knossos, Elle and porcupine write it: maps such as `{:process
 * 3, :type :invoke, :f :write, :value 2}`, in a vector or in sequence.
 *
 * @throws {HistoryError} with the line
 */
export function readEdnHistory(text: string): JepsenOperation[] {
	const forms = readEdn(text);
	const [only] = forms;
	const events = forms.length === 1 && Array.isArray(only?.value) ? only.items : forms;
	return readJepsenEvents(events.map(itemOf));
}

function itemOf({ value, line }: EdnForm, index: number): JsonItem {
	if (isObject(value)) return { value, line, position: index + 1 };
	throw new HistoryError(`${show(value)} is not an event: a map was expected`, line);
}

/**
 * Parses the events of a Jepsen history in JSON, as elle-cli writes it: objects such as
 * `{"process": 3, "type": "invoke", "f": "write", "value": 2}`. Ignores events of the nemesis.
 *
 * @throws {HistoryError} with the line or the position in the list
 */
export function readJepsenEvents(items: readonly JsonItem[]): JepsenOperation[] {
	const events = items.flatMap((item) => readEvent(item) ?? []);
	if (events.length === 0) throw new HistoryError('this text holds no operation');
	return pairEvents(events);
}

const LOG_EVENT = /\bjepsen\.util - (\d+)\s+(.*)$/;

/**
 * Parses the log that Jepsen prints during a test: lines such as
 * `INFO  jepsen.util - 3	:invoke	:cas	[1 2]`. Ignores all other lines.
 *
 * @throws {HistoryError} with the line
 */
export function readJepsenLog(text: string): JepsenOperation[] {
	const items = text.split(/\r?\n/).flatMap((content, index): JsonItem[] => {
		const [, process, fields = ''] = LOG_EVENT.exec(content) ?? [];
		if (process === undefined) return [];
		const line = index + 1;
		const [type, f, value, ...rest] = readEdn(fields, line).map((form) => form.value);
		if (value === undefined || rest.length > 0) {
			throw new HistoryError('a type, a name and one value were expected', line);
		}
		return [{ value: { process: Number(process), type, f, value }, line, position: line }];
	});
	if (items.length === 0) throw new HistoryError('no line of this text is an operation of Jepsen');
	return readJepsenEvents(items);
}

/** Returns `undefined` for an event of the nemesis. */
function readEvent(item: JsonItem): JepsenEvent | undefined {
	const { process, key, value = null } = item.value as Readonly<Record<string, JsonValue>>;
	if (plain(process) === 'nemesis') return undefined;
	if (process !== undefined && typeof process !== 'number') {
		throw itemError(`${show(process)} is not a process: a number was expected`, item);
	}
	const type = plain(item.value.type);
	if (!isEventType(type)) {
		throw itemError(`the type is ${show(type)}: invoke, ok, fail or info was expected`, item);
	}
	// Elle's histories of transactions omit the name, because all operations are of one kind.
	const f = plain(item.value.f) ?? (Array.isArray(value) ? 'txn' : undefined);
	if (typeof f !== 'string') throw itemError('f is missing: a name was expected', item);
	return { line: item.line ?? item.position, process, type, f, key, value };
}

/** Treats `:read` and `read` as equal, because JSON has no keywords. */
const plain = (value: unknown): unknown => (typeof value === 'string' ? nameOf(value) : value);
