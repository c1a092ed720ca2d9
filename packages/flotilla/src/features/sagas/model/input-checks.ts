import type { Operation } from '../../../contract/compile-operations.ts';
import { storedJson } from '../../../contract/stored-json.ts';
import { schemaVersionOf } from '../../../contract/upcast.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Limits } from '../../../limits.ts';
import { sagaLimits } from '../limits.ts';
import type { NextInput } from './saga.ts';

/** The option of `t.startSaga` by which `s.child` names the parent. */
export const parentOption: unique symbol = Symbol('parent');

/**
 * Validates the input of a command that runs later, and prepares it for the database.
 *
 * @param subject Begins the error: `The saga trips@1/book did not start`.
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
 */
export function storedInput(
	command: Operation,
	input: unknown,
	limits: Limits,
	subject: string,
): NextInput {
	const stored =
		command.input === undefined
			? { json: '' }
			: storedJson(command.input, input, limits, 'sagaInputLength');
	if ('problem' in stored) throw invalid(subject, stored.problem);
	return { input: stored.json, schemaVersion: schemaVersionOf(command) };
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID` */
export function checkSagaId(id: unknown, subject: string): void {
	if (isSagaId(id)) return;
	const shown = typeof id === 'string' ? JSON.stringify(id.slice(0, 40)) : String(id);
	const rule = `1 to ${sagaLimits.idLength} printable ASCII characters without spaces`;
	throw invalid(subject, `the id of a saga must be ${rule}, not ${shown}`);
}

export function isSagaId(id: unknown): id is string {
	return typeof id === 'string' && id.length <= sagaLimits.idLength && /^[!-~]+$/.test(id);
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: it is no string, or one of the platform. */
export function checkName(name: unknown, subject: string): asserts name is string {
	if (typeof name === 'string' && name !== '' && !name.startsWith('flotilla:')) return;
	const shown = typeof name === 'string' ? `'${name}'` : String(name);
	throw invalid(
		subject,
		`its name must be a string that does not begin with 'flotilla:', not ${shown}`,
	);
}

export function invalid(subject: string, problem: string): FlotillaError {
	return new FlotillaError('FLOTILLA_INPUT_INVALID', `${subject}: ${problem}.`, { effect: 'none' });
}
