import type { ErrorCode } from './error-table.ts';

/** Renamed codes keep their first spelling between processes, so that a rolling update preserves their meaning. */
const wireCodes: Readonly<Partial<Record<ErrorCode, string>>> = {
	FLOTILLA_SAGA_COMPENSATED: 'FLOTILLA_SAGA_UNDONE',
	FLOTILLA_TX_RESULT_MISMATCH: 'FLOTILLA_TX_ANSWER', // Wire spelling
	FLOTILLA_NONDETERMINISTIC_RETRY: 'FLOTILLA_COMMAND_VARIES',
	FLOTILLA_CRDT_FULL: 'FLOTILLA_SHARED_VALUE_FULL',
	FLOTILLA_PROJECTION_BEHIND: 'FLOTILLA_VIEW_BEHIND',
	FLOTILLA_AGGREGATE_UNREADABLE: 'FLOTILLA_STREAM_UNREADABLE',
	FLOTILLA_TX_EXTERNAL_AWAIT: 'FLOTILLA_TX_FOREIGN_AWAIT', // Wire spelling
	FLOTILLA_RESULT_ERASED: 'FLOTILLA_ANSWER_ERASED', // Wire spelling
};

export function toWireCode(code: ErrorCode): string {
	return wireCodes[code] ?? code;
}

export function fromWireCode(wireCode: string): string {
	return Object.entries(wireCodes).find(([, spelling]) => spelling === wireCode)?.[0] ?? wireCode;
}
