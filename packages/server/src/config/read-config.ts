import { dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type ConfigurationFile, configuration, configurationFile } from 'flotilla/run';
import { requireOwn } from '../project/ownership.ts';
import type { Project } from '../project/project.ts';
import { shownPath } from '../terminal/shown-path.ts';
import type { TypedSettings } from './flags.ts';
import { optionName, type Settings, settingsSchema } from './schema.ts';

const VARIABLE_PREFIX = 'FLOTILLA_';

/** They begin like settings and are none: of `flotilla call`, and of this project's own tests. */
const OTHER_VARIABLES = [
	'FLOTILLA_URL',
	'FLOTILLA_TOKEN',
	'FLOTILLA_ADMIN_ADDRESS',
	'FLOTILLA_RUN_ID',
	'FLOTILLA_TELEMETRY_TOKEN',
	'FLOTILLA_OTEL_JS',
	'FLOTILLA_OTEL_PYTHON',
	'FLOTILLA_PROMETHEUS',
	'FLOTILLA_BUILDAH',
	'FLOTILLA_CHROMIUM',
	'FLOTILLA_ENGINES',
	'FLOTILLA_ETCD',
	'FLOTILLA_GRPCIO',
	'FLOTILLA_GRPCURL',
	'FLOTILLA_HISTORIES',
	'FLOTILLA_MESH_DIR',
	'FLOTILLA_NATS_SERVER',
	'FLOTILLA_NODE_24',
	'FLOTILLA_POSTGRES_URL',
	'FLOTILLA_REDIS_URL',
	'FLOTILLA_SCREENSHOTS',
	'FLOTILLA_SEED',
	'FLOTILLA_ZOOKEEPER_JAR',
];

/**
 * Reads the settings of an app from the configuration file, the environment and the command line.
 * Makes paths in the file absolute.
 *
 * @param version The version of a file that has changed since this process read it.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: lists everything that is wrong.
 */
export function readSettings(
	project: Project,
	typed: TypedSettings,
	version?: string,
): Promise<Settings> {
	const usual = project.configFile ?? join(project.directory, 'flotilla.config.ts');
	const read = configurationFile(pathToFileURL(usual), version);
	return configuration({
		schema: settingsSchema,
		prefix: VARIABLE_PREFIX,
		environment: process.env,
		otherVariables: OTHER_VARIABLES,
		arguments: Object.entries(typed).map(([name, value]) => `--${optionName(name)}=${value}`),
		file: async (path) => {
			if (path === undefined && project.configFile !== undefined) {
				requireOwn(project.configFile, `--config ${shownPath(project.configFile)}`);
			}
			// A file that has disappeared is an error, not an empty configuration.
			const file = await read(path ?? (version === undefined ? undefined : usual));
			return file && { name: file.name, values: withAbsolutePaths(file) };
		},
	});
}

function withAbsolutePaths({ name, values }: ConfigurationFile): unknown {
	if (typeof values !== 'object' || values === null || Array.isArray(values)) return values;
	const directory = dirname(name);
	const absolute = (value: unknown): unknown =>
		typeof value === 'string' && value !== '' ? resolve(directory, value) : value;
	const given: Readonly<Record<string, unknown>> = { ...values };
	const { app, data, pages, tls } = given;
	return {
		...given,
		...('app' in given && { app: absolute(app) }),
		...('registry' in given && { registry: absolute(given.registry) }),
		...('data' in given && { data: absolute(data) }),
		...(typeof tls === 'object' &&
			tls !== null && {
				tls: Object.fromEntries(Object.entries(tls).map(([key, path]) => [key, absolute(path)])),
			}),
		...(Array.isArray(pages) && {
			pages: pages.map((one) =>
				typeof one === 'object' && one !== null
					? { ...one, directory: absolute(one.directory) }
					: one,
			),
		}),
	};
}
