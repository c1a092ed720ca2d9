import { FlotillaError } from '../errors/flotilla-error.ts';
import { hostLimits } from './limits.ts';

/** One token, or several during a rotation: `NEW,OLD`. A function returns the current ones, and must not throw. */
export type Tokens = string | (() => string);

/** Returns the current tokens, the newest first. */
export function tokensOf(tokens: Tokens | undefined): readonly string[] {
	return (typeof tokens === 'function' ? tokens() : tokens)?.split(/\s*,\s*/) ?? [];
}

/** Whether a setting names the file of a secret: `file:/run/secrets/token`. */
export function namesFile(setting: unknown): setting is `file:${string}` {
	return typeof setting === 'string' && setting.startsWith('file:');
}

/**
 * @param subject Names the setting in the error, which contains no token.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: there are too many tokens, or one can be guessed.
 */
export function checkTokens(subject: string, tokens: Tokens | undefined): void {
	const { tokensInList, tokenLengthMin } = hostLimits;
	const all = tokensOf(tokens);
	if (all.length > tokensInList) {
		reject(`${subject} lists ${all.length} tokens, but may list at most ${tokensInList}.`);
	}
	if (all.some(namesFile)) reject(`${subject} cannot name a file in this place.`);
	const short = all.find(({ length }) => length < tokenLengthMin);
	if (short === undefined) return;
	const named = all.length > 1 ? `${subject} lists a token between commas that` : subject;
	reject(`${named} has ${short.length} characters, but must have at least ${tokenLengthMin}.`);
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the fleet tokens or the operator tokens of a process are unusable. */
export function checkProcessTokens(fleet: Tokens | undefined, admin: Tokens | undefined): void {
	checkTokens('The fleet token', fleet);
	for (const token of tokensOf(admin)) {
		if (!/^[!-~]{16,}$/.test(token)) {
			reject("'adminToken' must have at least 16 printable ASCII characters, and no spaces.");
		}
		if (tokensOf(fleet).includes(token)) {
			reject(
				"'adminToken' must differ from the fleet token, which is never sent over the network.",
			);
		}
	}
	checkTokens("'adminToken'", admin);
}

function reject(message: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
