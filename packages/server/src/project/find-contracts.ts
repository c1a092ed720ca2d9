import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { App, Contract, Service } from 'flotilla';
import { processChannel } from 'flotilla/internal';
import { exitCodes } from '../exit-codes.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';
import { contractsIn, hasBrand } from './app-module.ts';
import { importModule } from './import-module.ts';
import { appSourceOf, findProject } from './project.ts';
import { readSettings } from './project-settings.ts';

export interface FoundContracts {
	/** The name of the app; without an app, the names of the contracts. */
	readonly name: string;
	readonly contracts: readonly Contract[];
	/** The exported services, also those of exported apps. */
	readonly services: readonly Service[];
	/** The directory of the project, which holds its lock. */
	readonly directory: string;
}

/**
 * Returns the contracts that a module exports, also those of exported services and apps.
 *
 * @param path A module, or the directory of an app.
 * @throws {UsageError} There are none, or two different ones have the same name and version.
 */
export async function findContracts(path: string | undefined): Promise<FoundContracts> {
	const project = findProject(path);
	const configured =
		project.module === undefined ? (await readSettings(project, {})).app : undefined;
	const source = appSourceOf(project, configured);
	const module = typeof source === 'string' ? source : (project.configFile ?? project.directory);
	const exported = typeof source === 'string' ? await importNoScript(source) : { default: source };
	const apps = Object.values(exported).filter((one) => hasBrand<App>(one, 'app'));
	const found = Object.values(exported).flatMap(contractsIn);
	const contracts = new Map<string, Contract>();
	for (const contract of found) {
		const address = `${contract.name}@${contract.version}`;
		const known = contracts.get(address);
		if (known !== undefined && known !== contract) {
			throw new UsageError(
				`${shownPath(module)} exports two different contracts named ${address}.`,
			);
		}
		contracts.set(address, contract);
	}
	if (contracts.size === 0) {
		throw new UsageError(
			`${shownPath(module)} exports no contract, service or app. Name the module that does.`,
		);
	}
	const names = [...new Set(found.map((contract) => contract.name))].toSorted();
	return {
		name: apps[0]?.name ?? names.join(', '),
		contracts: [...contracts.values()],
		services: [
			...apps.flatMap(({ services }) => services),
			...Object.values(exported).filter((one) => hasBrand<Service>(one, 'service')),
		],
		directory: project.directory,
	};
}

async function importNoScript(module: string): Promise<Readonly<Record<string, unknown>>> {
	const reject = (): void => rejectScript(module);
	subscribe(processChannel, reject);
	const exported = await importModule(module);
	unsubscribe(processChannel, reject);
	return exported;
}

/** Rejects a module that starts an app, before the app starts. */
function rejectScript(module: string): void {
	console.error(
		`error: ${shownPath(module)} starts an app. Name the module that exports the app or its contracts.`,
	);
	process.exit(exitCodes.unusable);
}
