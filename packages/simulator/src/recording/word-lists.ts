// Guesses from English names. They only steer a workload and shorten a story, so no verdict may rest on them.

import { identifiersAmong } from './identifiers.ts';

/** Whether the name of a column or a field suggests that it identifies something. */
export function isKeyColumn(name: string): boolean {
	return /(?:^|_)(?:id|key|code|number|name|sku|ref)$|(?:Id|Key|Code|Number|Ref)$/.test(name);
}

/** Returns the strings in a value, and the numbers whose names suggest an id. */
export function identifiersIn(value: unknown, name = ''): readonly string[] {
	return identifiersAmong(value, isKeyColumn, name);
}

/** Whether a column has the time of the last change of its row. Every write sets it, so no two writes conflict in it. */
export function isTimeOfChange(column: string): boolean {
	return /(?:updated|changed|modified)_?(?:at|on|ms|time|date|$)/.test(column);
}

/** Whether the name of a column suggests that it has the state of its row. */
export function isStateColumn(name: string): boolean {
	return /status|state|stage|phase/i.test(name);
}

const CANCELLED =
	/^(?:cancell?ed|void(?:ed)?|deleted|removed|revoked|withdrawn|terminated|aborted|refunded|rejected|closed|archived|purged|expired|erased|anonymi[sz]ed|redacted)$/i;

/** Whether a state has one of the usual names for the end of a row's life. */
export function isCancelled(state: string): boolean {
	return CANCELLED.test(state);
}

const CALLED_OFF =
	/^(?:\w+[_-])?(?:rejected|declined|denied|failed|aborted|abandoned|cancell?ed|void(?:ed)?|revoked|withdrawn|dropped|expired|lapsed|timed[_ -]?out)$/i;

/** Whether a state says that something has ended without taking place. */
export function isCalledOff(state: string): boolean {
	return CALLED_OFF.test(state);
}

const DENIED = /forbid|unauthori|denied|permi|not_?(?:allowed|owner|your|assign|author|member)/i;

/** Whether the name of an error says that the caller lacks a permission. */
export function isDenial(code: string): boolean {
	return DENIED.test(code);
}
