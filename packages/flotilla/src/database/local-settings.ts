import { replaceInCode, withoutComments, withSemicolons } from './portable-sql.ts';

const UNLISTED_SETTING = /^\s*set\s+(?:session\s+)?(?:role\b|session\s+authorization\b|[\w"]+\.)/i;
const SET = /\bset\s+(?:session\s+(?!\s*authorization\b))?/;

/**
 * Turns `set` into `set local` for the user, the role and custom parameters, such as `app.tenant`. `pg_settings` lists none, so the
 * engine cannot reset them after a migration, and they would apply to the calls that get its connection.
 */
export function withLocalSettings(script: string): string {
	return withSemicolons(script)
		.map((statement) =>
			UNLISTED_SETTING.test(withoutComments(statement))
				? replaceInCode(statement, SET, () => 'set local ')
				: statement,
		)
		.join('');
}
