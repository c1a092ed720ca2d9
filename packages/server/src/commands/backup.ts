import type { Command } from 'commander';
import { addFlags, flagsOf } from '../config/flags.ts';
import { parseDuration, parseList, wholeNumber } from '../terminal/arguments.ts';
import type { CopyArguments } from './backup-app.ts';

/** `flotilla backup`, `restore` and `move`. */
export function addBackupCommands(cli: Command): void {
	const backup = cli
		.command('backup')
		.description('Write a snapshot of all data of an app, also while it runs')
		.argument('<DIRECTORY>', 'the directory for snapshots');
	withApp(backup, 'backUpApp', BACKUP_EXAMPLES)
		.option(
			'--every <DURATION>',
			'repeat at this interval until it is stopped, such as 6h',
			parseDuration,
		)
		.option(
			'--keep <COUNT>',
			'after each backup, delete all but this many snapshots of the app',
			wholeNumber(1, 1_000_000),
		)
		.option('--allow-stale', 'read a member of a group even without a majority');
	const restore = cli
		.command('restore')
		.description('Restore a snapshot into SQLite, PostgreSQL or a replicated group')
		.argument('<FILE>', 'the snapshot');
	withTarget(withApp(restore, 'restoreApp', RESTORE_EXAMPLES)).option(
		'--check',
		'only verify the file',
	);
	const move = cli
		.command('move')
		.description('Move the data of a stopped app to another database')
		.argument('<TARGET>', 'the URL of a PostgreSQL server, a list of members, or sqlite');
	withTarget(withApp(move, 'moveApp', MOVE_EXAMPLES));
}

function withApp(
	command: Command,
	action: 'backUpApp' | 'restoreApp' | 'moveApp',
	examples: string,
): Command {
	command.argument(
		'[APP]',
		'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts',
	);
	return addFlags(command, (name) => ['data', 'database', 'member', 'members'].includes(name))
		.option('--json', 'print the result as JSON')
		.addHelpText(
			'after',
			`${examples}\n\nExit codes: 0 done, 2 it has failed, and the source is unchanged`,
		)
		.action(async (subject: string, path: string | undefined, options: CopyArguments) => {
			const actions = await import('./backup-app.ts');
			process.exit(await actions[action](subject, { path, flags: flagsOf(options) }, options));
		});
}

function withTarget(command: Command): Command {
	return command
		.option('--overwrite', 'replace the data that the target has')
		.option(
			'--skip <TABLES>',
			'leave out tables, as SERVICE.TABLE; the target keeps its own rows of them',
			parseList,
		);
}

const BACKUP_EXAMPLES = `
Examples:
  flotilla backup /backups
  flotilla backup /backups --every 6h --keep 28`;

const RESTORE_EXAMPLES = `
Examples:
  flotilla restore shop.snapshot --check
  flotilla restore shop.snapshot --data /var/lib/shop/restored`;

const MOVE_EXAMPLES = `
Examples:
  flotilla move postgres://shop@db/shop
  flotilla move a=127.0.0.1:7501,b=127.0.0.1:7502,c=127.0.0.1:7503
  FLOTILLA_DATABASE=postgres://shop@db/shop flotilla move sqlite`;
