import { readJsonItems } from '../formats/json-items.ts';
import { HistoryError } from '../history/history-error.ts';
import { limits } from '../limits.ts';
import type { Budget } from '../linearizability/check-linearizable.ts';
import type { Verdict } from '../verdict.ts';
import { causalHistories } from './causal-models.ts';
import {
	bankHistories,
	convergenceHistories,
	counterHistories,
	deliveryHistories,
	setHistories,
	uniqueIdHistories,
} from './collection-models.ts';
import {
	casRegisterHistories,
	etcdHistories,
	fencedLockHistories,
	keyValueHistories,
	mutexHistories,
	queueHistories,
	registerHistories,
} from './linearizable-models.ts';
import { sessionHistories } from './session-models.ts';
import { listAppendHistories, readWriteHistories } from './transactional-models.ts';
import type { FormatName, ModelOptions, Verifiable } from './verifiable.ts';

/** All models for recorded histories, by their name in the header. */
export const verifiable: Readonly<Record<string, Verifiable>> = {
	register: registerHistories,
	'cas-register': casRegisterHistories,
	kv: keyValueHistories,
	mutex: mutexHistories,
	'fenced-lock': fencedLockHistories,
	queue: queueHistories,
	etcd: etcdHistories,
	'list-append': listAppendHistories,
	'rw-register': readWriteHistories,
	causal: causalHistories,
	sessions: sessionHistories,
	set: setHistories,
	counter: counterHistories,
	bank: bankHistories,
	delivery: deliveryHistories,
	'unique-ids': uniqueIdHistories,
	convergence: convergenceHistories,
};

/** The format and the model of a recorded history. */
export interface VerifyOptions {
	/** The format; by default JSON if the text begins like JSON, else a log or EDN. */
	readonly format?: FormatName;
	/** A name in `verifiable`; by default that in the JSON header. */
	readonly model?: string;
	readonly budget?: Budget;
	/**
	 * Options of the model, such as `{ consistency: 'sequential' }`. They override those in the
	 * header.
	 */
	readonly options?: ModelOptions;
}

/**
 * Parses a history and checks it.
 *
 * @throws {HistoryError} if the text cannot be parsed. A violation is a verdict, not an error.
 */
export function verifyHistory(text: string, options: VerifyOptions = {}): Verdict {
	if (text.length > limits.historyLength) {
		throw new HistoryError(`the text is longer than ${limits.historyLength} characters`);
	}
	if (text.includes('\0'))
		throw new HistoryError('this is not a text file: it contains zero bytes');
	if (text.trim() === '') throw new HistoryError('the text is empty');
	const format = options.format ?? formatOf(text);
	const model = options.model ?? (format === 'json' ? modelOf(text) : undefined);
	const known = Object.keys(verifiable).join(', ');
	if (model === undefined) throw new HistoryError(`no model was given: choose one of ${known}`);
	const checker = Object.hasOwn(verifiable, model) ? verifiable[model] : undefined;
	if (!checker) throw new HistoryError(`there is no model ${model}: choose one of ${known}`);
	return checker.verify(text, format, {
		budget: options.budget ?? {},
		options: options.options ?? {},
	});
}

/** Detects the format. EDN may begin like JSON: `{:process 0`, `[{:type`. */
function formatOf(text: string): FormatName {
	if (/^\s*(?:\{\s*["}]|\[\s*\{\s*")/.test(text)) return 'json';
	return /\bjepsen\.util - \S/.test(text) ? 'jepsen-log' : 'edn';
}

/**
 * Reads the model from the header. JSON lines have it in the first line; other documents must be
 * parsed as a whole.
 */
function modelOf(text: string): string | undefined {
	const [first = ''] = text.trimStart().split('\n', 1);
	const items = /^\{.*"model"\s*:.*\}\s*$/.test(first) ? readJsonItems(first) : readJsonItems(text);
	const model = items[0]?.value.model;
	return typeof model === 'string' ? model : undefined;
}
