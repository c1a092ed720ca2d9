import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Contract, type Service, service } from 'flotilla';
import {
	type ImportArguments,
	importedModule,
} from '../../../packages/cli/src/contract/import/import.ts';

const root = join(import.meta.dirname, '../../..');

export const fileNamed = (name: string): string => join(import.meta.dirname, 'files', name);

/** A directory for imported modules, from which the packages of the repository resolve. */
export function openProject() {
	mkdirSync(join(root, '.flotilla'), { recursive: true });
	const directory = mkdtempDisposableSync(join(root, '.flotilla/import-'));
	const write = (name: string, text: string): string => {
		writeFileSync(join(directory.path, name), text);
		return join(directory.path, name);
	};
	const load = (name: string, source: string) => import(pathToFileURL(write(name, source)).href);
	return {
		write,
		load,
		[Symbol.dispose]: directory.remove,
		async import(name: string, file: string, options: ImportArguments = {}) {
			const { source, notes } = await importedModule(file, options);
			const contracts = Object.values<Contract>(await load(name, source)).filter(
				(one) => one['~flotilla'] === 'contract',
			);
			return {
				source,
				contracts,
				contract: contracts[0] as Contract,
				notes: notes.join('\n').replaceAll('\n ', ''),
			};
		},
		/** Checks the types of all modules, with the strict settings of the repository. */
		compile(): void {
			const compilerOptions = {
				types: ['node'],
				composite: false,
				declarationMap: false,
				noEmit: true,
			};
			const config = write(
				'tsconfig.json',
				JSON.stringify({ extends: join(root, 'tsconfig.base.json'), compilerOptions }),
			);
			const { status, stdout } = spawnSync(join(root, 'node_modules/.bin/tsc'), ['-p', config], {
				encoding: 'utf8',
			});
			assert.equal(status, 0, stdout);
		},
	};
}

/** A service that has the operations of a contract, and passes each call on to the same contract under another name. */
export function forwarding(
	served: Contract,
	behind: Contract,
	onInput: (input: unknown) => void,
): Service {
	type Handlers = Record<string, (input: unknown) => Promise<unknown>>;
	return service(served, { needs: { behind }, migrations: [] }, ({ call }) => {
		const handlers = (kind: string) =>
			Object.fromEntries(
				[...served.operations.values()]
					.filter((one) => one.kind === kind)
					.map(({ name, streaming }) => [
						name,
						(input: unknown, { errors }: { errors: Handlers }) => {
							onInput(input);
							const result = (call.behind as unknown as Handlers)[name]?.(input);
							return streaming
								? result
								: result?.catch((error) =>
										Promise.reject(errors[error.code]?.(error.data) ?? error),
									);
						},
					]),
			);
		return { queries: handlers('query'), commands: handlers('command') };
	});
}
