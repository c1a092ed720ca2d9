import { resolve } from 'node:path';
import { type ControlPlane, type ExportOptions, exportMesh, serveMesh } from '@flotilla/mesh';
import { fileVersion, printRows, WatchedFiles } from '@flotilla/server/cli';
import { main } from 'flotilla/run';
import { findContracts } from '../contract/find-contracts.ts';
import { addressIn } from './address.ts';
import { loadPolicy } from './load-policy.ts';

interface Options {
	readonly app?: string;
	readonly json?: boolean;
}

interface ServeOptions extends Options {
	readonly data: string;
	readonly listen: string;
	readonly operations: string;
	readonly certificateSeconds: string;
	readonly kubernetes?: string;
}

/** Runs a control plane until the process is asked to stop. */
export async function serve(file: string, options: ServeOptions): Promise<void> {
	const listen = addressIn('--listen', options.listen);
	const operations = addressIn('--operations', options.operations);
	const adminToken = process.env.FLOTILLA_ADMIN_TOKEN;
	const dataDir = resolve(options.data);
	const version = fileVersion(file);
	const policy = await loadPolicy(file);
	const { contracts } = await findContracts(options.app);
	await main(async ({ id: processId }) => {
		const opened = new AsyncDisposableStack();
		const certificateMs = Number(options.certificateSeconds) * 1_000;
		const kubernetes =
			options.kubernetes === undefined ? undefined : { namespace: options.kubernetes };
		const plane = opened.use(
			await serveMesh(policy, {
				dataDir,
				listen,
				contracts,
				certificateMs,
				kubernetes,
				operations,
				...(adminToken && { adminToken }),
			}),
		);
		const watched = opened.use(new WatchedFiles());
		watched.use(resolve(file), version);
		follow(file, watched, plane).catch(({ name, message }: Error) => {
			if (name !== 'AbortError') console.error(`${file} is no longer watched: ${message}`);
		});
		const { url } = plane;
		printRows(
			[{ url, processId, data: dataDir }],
			options.json,
			() => `The control plane of ${policy.domain} listens at ${url}, data in ${dataDir}`,
		);
		return opened;
	});
}

async function follow(file: string, watched: WatchedFiles, plane: ControlPlane): Promise<never> {
	for (;;) {
		await watched.changes();
		await plane.setPolicy(loadPolicy(file)).then(
			() => console.error(`${file} counts as revision ${plane.status().revision}.`),
			({ message }: Error) =>
				console.error(`${message}\nRevision ${plane.status().revision} holds.`),
		);
	}
}

/** Prints the resources to standard output, and their limits to standard error. */
export async function exportTo(
	to: ExportOptions['to'],
	file: string,
	options: Options & { readonly namespace?: string },
): Promise<void> {
	const policy = await loadPolicy(file);
	const { name, contracts } = await findContracts(options.app);
	const { resources, notes } = exportMesh(policy, {
		to,
		contracts,
		namespace: options.namespace ?? name,
	});
	for (const note of notes) console.error(`note: ${note}`);
	const whole = to === 'consul' ? resources : { apiVersion: 'v1', kind: 'List', items: resources };
	printRows(resources, options.json, () => JSON.stringify(whole, null, 2));
}
