// Guesses from English names. They only bias the calls of a workload, so no verdict may rest on them.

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
