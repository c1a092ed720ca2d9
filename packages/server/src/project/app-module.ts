import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync } from 'node:fs';
import { type App, type Contract, FlotillaError, type Service } from 'flotilla';
import { processChannel } from 'flotilla/internal';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';
import { importModule } from './import-module.ts';

export interface LoadOptions {
	/** `process.argv` for a module that starts the app itself. */
	readonly arguments: readonly string[];
	/** Called if the module starts the app itself, before the app starts. May end the process. */
	readonly onScript: () => void;
}

/**
 * Imports a module that exports an app by default, or that starts one with `main()` of
 * `flotilla/run`. An app in place of the path is returned as it is.
 *
 * @returns The app; `undefined` if the module has started it.
 * @throws {UsageError} The module does neither.
 * @throws {FlotillaError} The module cannot be loaded: see `importModule`.
 */
export async function loadApp(path: string | App, options: LoadOptions): Promise<App | undefined> {
	if (typeof path !== 'string') return path;
	if (!existsSync(path)) throw new UsageError(`There is no module ${shownPath(path)}.`);
	process.argv.splice(1, Number.POSITIVE_INFINITY, path, ...options.arguments);
	const started = Promise.withResolvers<undefined>();
	const onStart = (): void => {
		unsubscribe(processChannel, onStart);
		options.onScript();
		started.resolve(undefined);
	};
	subscribe(processChannel, onStart);
	try {
		const importing = importModule(path);
		// If a module awaits `main()`, the import lasts as long as the app runs.
		const exported = await Promise.race([importing, started.promise]);
		return exported === undefined ? undefined : appOf(exported, path);
	} finally {
		unsubscribe(processChannel, onStart);
	}
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the module is missing, or its default export is no app. */
export async function importApp(path: string): Promise<App> {
	if (!existsSync(path)) {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `There is no module ${path} for 'app'.`);
	}
	const { default: app } = await importModule(path);
	if (hasBrand<App>(app, 'app')) return app;
	const message = `${path} exports no app by default. Write \`export default app(...)\` in it.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function appOf(exported: Readonly<Record<string, unknown>>, path: string): App {
	const { default: app, ...others } = exported;
	if (hasBrand<App>(app, 'app')) return app;
	const [name] = Object.entries(others).find(([, value]) => hasBrand<App>(value, 'app')) ?? [];
	const hint =
		name === undefined
			? 'Write `export default app(...)` in it, or name another module.'
			: `It exports one as \`${name}\`: add \`export default ${name};\`.`;
	throw new UsageError(
		`${shownPath(path)} exports no app by default, and does not call main(). ${hint}`,
	);
}

export function hasBrand<T>(value: unknown, brand: string): value is T {
	return (
		typeof value === 'object' &&
		value !== null &&
		(value as { readonly '~flotilla'?: unknown })['~flotilla'] === brand
	);
}

/** The contracts of an app or a service; none for another value. */
export function contractsIn(value: unknown): readonly Contract[] {
	if (hasBrand<Contract>(value, 'contract')) return [value];
	if (hasBrand<Service>(value, 'service')) {
		return [value.contract, ...(value.olderVersions ?? []).map(({ contract }) => contract)];
	}
	if (!hasBrand<App>(value, 'app')) return [];
	return [...value.services.flatMap(contractsIn), ...value.external];
}
