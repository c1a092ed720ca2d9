import { replaceInCode, withoutComments, withSemicolons } from './portable-sql.ts';

const UNLISTED_SETTING = /^\s*set\s+(?:session\s+)?(?:role\b|[\w"]+\.)/i;

/**
 * Turns `set` into `set local` for the role and for custom parameters, such as `app.tenant`. `pg_settings` lists neither, so the
 * engine cannot reset them after a migration, and they would apply to the calls that get its connection.
 */
export function withLocalSettings(script: string): string {
	return withSemicolons(script)
		.map((statement) =>
			UNLISTED_SETTING.test(withoutComments(statement))
				? replaceInCode(statement, /\bset\s+(?:session\s+)?/, () => 'set local ')
				: statement,
		)
		.join('');
}
