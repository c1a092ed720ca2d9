import { errorTable, isErrorCode } from '../errors/error-table.ts';
import { causeTexts } from '../errors/error-text.ts';
import { type Effect, FlotillaError } from '../errors/flotilla-error.ts';
import { errorLimits } from '../errors/limits.ts';
import { fieldsOf, isObject, text } from './fields.ts';
import { malformed } from './frame.ts';

/** Encodes an error as JSON, without its remedy, which the receiver adds again. */
export function encodeError(error: FlotillaError): string {
	const { code, effect } = error;
	const bare = { code, message: bareMessage(error), effect, cause: causeOf(error) };
	try {
		return JSON.stringify({ ...bare, details: error.details });
	} catch {
		return JSON.stringify({ ...bare, details: {} });
	}
}

/** The message of a bug names only its operation, and failed work would store nothing else. */
function causeOf(error: FlotillaError): string | undefined {
	if (error.code !== 'FLOTILLA_HANDLER_FAILED') return undefined;
	return causeTexts(error).join(' Caused by: ').slice(0, errorLimits.storedLength) || undefined;
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeError(body: Uint8Array): FlotillaError {
	const fields = fieldsOf(body);
	const code = text(fields, 'code');
	const message = text(fields, 'message');
	const effect = text(fields, 'effect') as Effect;
	if (!['none', 'unknown', 'done'].includes(effect)) throw malformed(`its effect is '${effect}'`);
	const details = isObject(fields.details) ? fields.details : {};
	if (isErrorCode(code)) {
		const error = new FlotillaError(code, message, { effect, details });
		if (typeof fields.cause !== 'string') return error;
		return Object.defineProperty(error, 'causeText', { value: fields.cause });
	}
	// A newer version sent the error. Its message explains it.
	const unknown = `${code}: ${message}`;
	return new FlotillaError('FLOTILLA_HANDLER_FAILED', unknown, { effect, details });
}

/** The message of an error without its code and remedy, which each new error adds again. */
export function bareMessage({ code, message }: FlotillaError): string {
	const { remedy } = errorTable[code];
	const start = message.startsWith(`${code}: `) ? code.length + 2 : 0;
	const end = message.endsWith(` ${remedy}`) ? message.length - remedy.length - 1 : message.length;
	return message.slice(start, Math.max(start, end));
}
