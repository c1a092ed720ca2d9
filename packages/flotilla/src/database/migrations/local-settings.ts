import { type Replacement, replaced, splitScript } from '../../sql/script.ts';
import { afterPhrase, beginsWith } from '../../sql/tokens.ts';

const UNLISTED_SETTINGS = ['role', 'session authorization', '_ .'];

/**
 * Turns `set` into `set local` for the user, the role and custom parameters, such as `app.tenant`. `pg_settings` lists none, so the
 * engine cannot reset them after a migration, and they would apply to the calls that get its connection.
 */
export function withLocalSettings(script: string): string {
	const replacements = splitScript(script, 'postgres').flatMap(({ tokens }): Replacement[] => {
		const isUser = beginsWith(tokens, 'set session authorization');
		const at = isUser ? 1 : afterPhrase(tokens, 0, 'set session?');
		const [set, setting] = [tokens[0], tokens[at]];
		if (set === undefined || setting === undefined) return [];
		if (UNLISTED_SETTINGS.every((phrase) => afterPhrase(tokens, at, phrase) === -1)) return [];
		return [{ start: set.start, end: setting.start, text: 'set local ' }];
	});
	return replaced(script, replacements);
}
