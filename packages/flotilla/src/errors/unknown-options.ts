import { FlotillaError } from './flotilla-error.ts';
import { nearest } from './nearest.ts';

/** Every option of a type, so that the compiler notices a missing one. */
export type OptionNames<Options> = Readonly<Record<keyof Options, unknown>>;

/**
 * Checks that options are an object with known keys.
 *
 * @param path Where the user wrote them, such as `transport.tls`.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, with the nearest known name.
 */
export function rejectUnknownOptions<Options extends object>(
	path: string,
	given: Options,
	known: OptionNames<Options>,
): void {
	if (typeof given !== 'object' || given === null || Array.isArray(given)) {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `'${path}' must be an object.`);
	}
	const unknown = Object.keys(given).find((name) => !Object.hasOwn(known, name));
	if (unknown === undefined) return;
	const message = `'${path}' has no option '${unknown}'. Did you mean '${nearest(unknown, Object.keys(known))}'?`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/** The number of problems in one message. */
const PROBLEMS_MAX = 20;

/**
 * Reports the problems of a configuration in one error, if there are any.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, with the problems in `details.problems`.
 */
export function rejectProblems(problems: readonly string[]): void {
	if (problems.length === 0) return;
	const listed = problems.slice(0, PROBLEMS_MAX);
	const left = problems.length - listed.length;
	const rest = left === 0 ? '' : ` Problems not listed: ${left}.`;
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`The configuration is invalid. ${listed.join(' ')}${rest}`,
		{ details: { problems: listed } },
	);
}
