import { paint, shellWord, shownPath } from '@flotilla/server/cli';
import { type Command, Option } from 'commander';
import type { NewProject, ProjectOptions } from './create-project.ts';
import { ORMS } from './orms.ts';

/** `flotilla new`: creates a small project. */
export function addNew(cli: Command): void {
	cli
		.command('new')
		.description('Create a project with a service, a test and a simulation')
		.argument('<DIR>', 'the directory to create; its name becomes the name of the app')
		.addOption(
			new Option(
				'--database <KIND>',
				'the database of the app (default: one without a server)',
			).choices(['sqlite', 'postgres']),
		)
		.addOption(
			new Option(
				'--orm <LIBRARY>',
				'write the service with a query library, for PostgreSQL',
			).choices(Object.keys(ORMS)),
		)
		.option('--no-install', 'only write the files, do not install the packages')
		.option('--json', 'print the result as JSON')
		.addHelpText(
			'after',
			'\nExamples:\n  flotilla new my-app\n  flotilla new my-app --database postgres\n  flotilla new my-app --orm drizzle\n  flotilla new ../orders --no-install',
		)
		.action(async (directory: string, options: ProjectOptions & { readonly json?: boolean }) => {
			const { createProject } = await import('./create-project.ts');
			const project = await createProject(directory, options);
			console.log(options.json === true ? JSON.stringify(project) : nextSteps(project, options));
		});
}

function nextSteps(project: NewProject, { orm }: ProjectOptions): string {
	const { name, directory, isInstalled, packageManager: manager } = project;
	const place = directory === process.cwd() ? '' : shownPath(directory);
	const steps: readonly (readonly [command: string, what: string])[] = [
		...(place === '' ? [] : [[`cd ${shellWord(place)}`, ''] as const]),
		...(isInstalled ? [] : [[`${manager} install`, ''] as const]),
		...(isInstalled || orm !== 'prisma' ? [] : [[`${manager} run generate`, ''] as const]),
		[`${manager} run dev`, 'run the app, restart it after each change'],
		[`${manager} test`, 'run the tests'],
		[`${manager} run sim`, 'simulate the services with faults'],
	];
	const width = Math.max(...steps.map(([command]) => command.length));
	return [
		`${paint('bold', name)} is ready${place === '' ? '' : ` in ${place}`}. Next steps:`,
		'',
		...steps.map(([command, what]) =>
			`  ${paint('cyan', command)}${' '.repeat(width - command.length)}   ${what}`.trimEnd(),
		),
		'',
		'Its README.md explains the files.',
	].join('\n');
}
