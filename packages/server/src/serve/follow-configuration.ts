import { isDeepStrictEqual } from 'node:util';
import type { GatewayRules } from '@flotilla/gateway';
import type { Fleet } from 'flotilla/run';
import { fileVersion } from '../config/file-version.ts';
import { configNamed, type TypedSettings } from '../config/flags.ts';
import { readSettings } from '../config/read-config.ts';
import type { Settings } from '../config/schema.ts';
import { WatchedFiles } from '../config/watched-files.ts';
import type { Project } from '../project/project.ts';

interface Followed {
	readonly project: Project;
	readonly typed: TypedSettings;
	/** The settings with which the process started. */
	readonly settings: Settings;
	readonly fleet: Fleet;
	/** Lets changed settings take over, or rejects and changes nothing. */
	readonly apply: (settings: Settings) => Promise<void>;
}

const changeable: ReadonlySet<string> = new Set<keyof GatewayRules & keyof Settings>([
	'auth',
	'cors',
	'docs',
	'graphql',
	'pages',
	'rates',
	'routes',
	'transforms',
	'trustedProxies',
]);

/** Applies each change of the configuration file, or logs why it is refused. `undefined` without a file. */
export function followConfiguration(followed: Followed): Disposable | undefined {
	const file = configNamed(followed.typed) ?? followed.project.configFile;
	if (file === undefined) return undefined;
	const watched = new WatchedFiles();
	watched.use(file, fileVersion(file));
	const follow = async (): Promise<never> => {
		for (;;) {
			await watched.changes();
			await takeOver(file, followed);
		}
	};
	follow().catch(({ name, message: error }: Error) => {
		if (name === 'AbortError') return;
		followed.fleet.telemetry.log('error', 'the configuration is no longer watched', { error });
	});
	return watched;
}

async function takeOver(
	file: string,
	{ project, typed, settings, fleet, apply }: Followed,
): Promise<void> {
	try {
		const next = await readSettings(project, typed, fileVersion(file));
		const names = Object.keys({ ...settings, ...next }) as (keyof Settings)[];
		const fixed = names.filter((name) => !changeable.has(name) && differs(name, settings, next));
		if (fixed.length > 0) throw new Error(`A change of ${fixed.join(', ')} needs a restart.`);
		await apply(next);
		fleet.telemetry.log('info', 'the gateway uses the changed configuration', {});
	} catch (cause) {
		const error = cause instanceof Error ? cause.message : String(cause);
		fleet.telemetry.log('error', 'the changed configuration is refused, so the old one stays', {
			error,
		});
	}
}

function differs(name: keyof Settings, before: Settings, after: Settings): boolean {
	if (typeof before[name] === 'function') return String(before[name]) !== String(after[name]);
	// Each run of the file makes new clients, such as `postgres({ url })`, which do not show their options.
	const isClient =
		['broker', 'database', 'registry', 'rateStore', 'lockStore'].includes(name) &&
		typeof before[name] === 'object';
	return isClient ? typeof after[name] !== 'object' : !isDeepStrictEqual(before[name], after[name]);
}
