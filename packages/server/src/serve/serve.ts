import { type App, FlotillaError } from 'flotilla';
import { rejectUnknownOptions } from 'flotilla/internal';
import type { Config, Settings } from '../config/config.ts';
import { warnOfUnreadEnv } from '../config/env-file.ts';
import { type ConfigSources, readConfig } from '../config/read-config.ts';
import { importApp } from '../project/app-module.ts';
import { closingWith, type Server, startInstance } from './instance.ts';
import type { Launch } from './launch.ts';
import { certifiedNames, checkOwnControlPlane, joinVariables, openSponsor } from './mesh.ts';
import { isReplicated } from './part.ts';
import { checkWorkers, startWorkers } from './workers.ts';

/** Where `serve` reads more configuration, and what it adds to the app. */
export interface ServeOptions extends ConfigSources {
	/** Features to add to the app. The worker threads of `cpus` do not get them. */
	readonly features?: App['features'];
}

/**
 * Runs an app as in production: its services, its gateway, and the databases, telemetry, mesh and worker threads that
 * are configured. It loads the code of nothing else. It does not handle signals: `main` of `flotilla/run` does.
 *
 * The file of `options` overrides `config`, `FLOTILLA_` variables override both, and flags override all. The gateway
 * applies changes of the file while it runs.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a key is unknown or a value is invalid, and nothing has started.
 *   Otherwise the errors of `listen`, `run` and `gateway`, after which everything is closed again.
 * @example
 * await main(() => serve({ app: shop, port: 8080, limits: { drainMs: 30_000 } }));
 */
export async function serve(config: Config, options: ServeOptions = {}): Promise<Server> {
	const known = { file: true, environment: true, flags: true, features: true };
	rejectUnknownOptions<ServeOptions>('options', options, known);
	const { features = [], ...sources } = options;
	const settings = await readConfig(config, sources);
	// A command passes its flags, and has warned already.
	if ((sources.flags ?? sources.environment) === undefined)
		await warnOfUnreadEnv(settings.projectDir);
	if (settings.serve !== undefined && isReplicated(settings)) {
		const message = "A member of replicated databases runs the whole app. Remove 'serve'.";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	const loaded = await appOf(settings);
	const app = { ...loaded, features: [...loaded.features, ...features] };
	const launch = { app, settings, config, sources };
	if (settings.cpus > 1) checkWorkers(launch);
	const { policy, url } = settings.mesh ?? {};
	return policy !== undefined && url === undefined ? startWithControlPlane(launch) : start(launch);
}

async function start(launch: Launch): Promise<Server> {
	const first = await startInstance(launch);
	return launch.settings.cpus === 1 ? first : startWorkers(launch, first);
}

async function startWithControlPlane({
	app,
	settings,
	config,
	sources: given,
}: Launch): Promise<Server> {
	checkOwnControlPlane(settings);
	await using opened = new AsyncDisposableStack();
	const sponsor = opened.use(await openSponsor(app, settings));
	const joining = await joinVariables(sponsor, certifiedNames(app));
	const sources = { ...given, environment: { ...(given.environment ?? process.env), ...joining } };
	const server = opened.use(
		await start({ app, settings: await readConfig(config, sources), config, sources }),
	);
	const resources = opened.move();
	return closingWith(server, () => resources.disposeAsync());
}

async function appOf({ app }: Settings): Promise<App> {
	if (app !== undefined) return typeof app === 'string' ? importApp(app) : app;
	const message = "The configuration has no 'app'. Set it to an app, or to the path of its module.";
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
