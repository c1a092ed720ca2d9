import type { Command } from 'commander';
import { addFlags, flagsOf } from '../config/flags.ts';
import type { MigrateOptions } from './migrate-app.ts';

/** `flotilla migrate`: migrates the databases before a new version starts. */
export function addMigrate(cli: Command): void {
	addFlags(
		cli
			.command('migrate')
			.description('Apply pending database migrations without starting the app')
			.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts'),
		(name) => ['data', 'database', 'serve'].includes(name),
	)
		.option('--check', 'only list the pending migrations')
		.option('--json', 'print one JSON object per migration')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: MigrateOptions) => {
			const { migrate } = await import('./migrate-app.ts');
			process.exit(await migrate(path, flagsOf(options), options));
		});
}

const EXAMPLES = `
Examples:
  flotilla migrate --check
  FLOTILLA_DATABASE=postgres://shop:secret@db/shop flotilla migrate

Exit codes: 0 done, 1 a migration was rejected, 2 the databases cannot be used`;
