import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { failures, styles, surroundings } from './styles.ts';

const names = Object.keys(styles);

/** The place that `stack` of the app must name. Its file is transformed, and so has other lines when it runs. */
export const PLACE_IN_STACK = /src\/service\.ts:12:24\b/;

const APP = {
	'src/styles.ts': `${names.map((name, index) => `import s${index} from './${name}';`).join('\n')}
		export const wrong = Object.entries({ ${names.map((name, index) => `'${name}': s${index}`)} })
			.filter(([, result]) => result !== 'ok').map(([name]) => name);`,
	'src/contract.ts': `import { contract } from 'flotilla';
		import { z } from 'zod';
		enum Version { First = 1 }
		const output = z.object({ wrong: z.array(z.string()), word: z.string(), stack: z.string() });
		export const Styles = contract('styles', {
			version: Version.First,
			queries: { report: { output, auth: 'public', http: 'GET /report' } },
		});`,
	'src/service.ts': `import { service } from 'flotilla';
import { Styles } from './contract';
import { wrong } from './styles.js';
// Loaded while the service runs.
const word = async () => (await import('@/word')).Word.Text;
enum Unused { A, B, C, D, E, F }
interface Report {
	readonly stack: string;
}
export const styles = service(Styles, () => ({
	queries: { async report(): Promise<Report> {
		return { stack: '' + new Error().stack, wrong, word: await word() };
	} },
}));`,
	'src/word.ts': "export enum Word { Text = 'on disk' }",
	'src/app.ts': `import { app } from 'flotilla';
		import { styles } from './service';
		export default app('usual', [styles]);`,
	'flotilla.config.ts': `import { Config } from '@flotilla/server';
		import { Word } from '@/word';
		export default { port: 0, description: Word.Text } satisfies Config;`,
	'src/usual.sim.ts': `import assert from 'node:assert/strict';
		import { simulation } from '@flotilla/simulator';
		import { Styles } from './contract';
		export default simulation('usual', import.meta.resolve('./app'), { instances: 1, forMs: 100 }, async (world) => {
			const { wrong, stack } = await world.retry(() => world.client(Styles).report());
			assert.deepEqual(wrong, []);
			assert.match(stack, ${PLACE_IN_STACK});
		});`,
};

/** An app that uses every style, with a configuration and a simulation, and the modules that cannot load. */
export const projectFiles: Readonly<Record<string, string>> = Object.assign(
	{},
	surroundings,
	APP,
	...Object.entries(styles).map(([name, files]) => below(`src/${name}`, files)),
	...Object.entries(failures).map(([name, [files]]) => below(`failures/${name}`, files)),
);

function below(directory: string, files: Readonly<Record<string, string>>): Record<string, string> {
	return Object.fromEntries(
		Object.entries(files).map(([name, text]) => [`${directory}/${name}`, text]),
	);
}

export function writeFiles(directory: string, files: Readonly<Record<string, string>>): void {
	for (const [name, text] of Object.entries(files)) {
		mkdirSync(dirname(join(directory, name)), { recursive: true });
		writeFileSync(join(directory, name), text);
	}
}

/** Writes the project into the checkout, where it finds the packages of the platform. */
export function writeProject(): Disposable & { readonly path: string } {
	const parent = fileURLToPath(new URL('../../.flotilla/', import.meta.url));
	mkdirSync(parent, { recursive: true });
	const directory = mkdtempDisposableSync(join(parent, 'typescript '));
	writeFiles(directory.path, projectFiles);
	symlinkSync('../../packages/linked', join(directory.path, 'node_modules/@acme/linked'));
	return directory;
}
