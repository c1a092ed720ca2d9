import type { Command } from 'commander';
import type { BuildOptions } from './build.ts';

/** `flotilla build`: bundles an app with the commands of production. */
export function addBuild(cli: Command): void {
	cli
		.command('build')
		.description('Bundle an app for production, so that it starts faster')
		.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts')
		.option('--config <FILE>', 'another configuration than flotilla.config.ts')
		.option('--out <DIRECTORY>', 'the directory of the build (default: .build in the project)')
		.option('--json', 'print the result as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: BuildOptions) => {
			const { build } = await import('./build.ts');
			await build(path, options);
			// The configuration may have opened connections.
			process.exit();
		});
}

const EXAMPLES = `
Examples:
  flotilla build
  flotilla build --config src/production.config.ts --out /tmp/shop

In the directory of the build, run: node node_modules/flotilla/bin/flotilla.js run
Exit codes: 0 built, 2 the app cannot be bundled, or would not start`;
