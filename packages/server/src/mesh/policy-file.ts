import { resolve } from 'node:path';
import type { ControlPlane, ExportOptions } from '@flotilla/mesh';
import { main } from 'flotilla/run';
import { WatchedFiles } from '../config/watched-files.ts';
import { printRows } from '../terminal/print-rows.ts';
import { addressIn } from './address.ts';
import { type ClusterFlags, clusterOf } from './cluster-flags.ts';
import { loadMesh } from './load-mesh.ts';
import { findPolicy, loadPolicy, type PolicyFlags } from './load-policy.ts';

interface Options extends PolicyFlags {
	readonly json?: boolean;
}

interface ServeOptions extends Options, ClusterFlags {
	readonly data: string;
	readonly listen: string;
	readonly operations: string;
	readonly adminToken: boolean;
	readonly certificateSeconds: string;
}

/** Runs a control plane until the process is asked to stop. */
export async function serve(named: string | undefined, options: ServeOptions): Promise<void> {
	const listen = addressIn('--listen', options.listen);
	const operations = addressIn('--operations', options.operations);
	const adminToken = options.adminToken && process.env.FLOTILLA_ADMIN_TOKEN;
	const dataDir = resolve(options.data);
	const kubernetes = clusterOf(options);
	const { policy, contracts, source } = await findPolicy(named, options);
	// With a static import, a build would put the mesh into the chunk that every process loads.
	const { serveMesh } = await loadMesh();
	await main(async ({ id: processId }) => {
		const opened = new AsyncDisposableStack();
		const certificateMs = Number(options.certificateSeconds) * 1_000;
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
		if (source !== undefined) {
			const { file, version } = source;
			const watched = opened.use(new WatchedFiles());
			watched.use(resolve(file), version);
			follow(file, watched, plane).catch(({ name, message }: Error) => {
				if (name !== 'AbortError') console.error(`${file} is no longer watched: ${message}`);
			});
		}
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
	file: string | undefined,
	options: Options & { readonly namespace?: string },
): Promise<void> {
	const { policy, name, contracts } = await findPolicy(file, options);
	const { exportMesh } = await loadMesh();
	const { resources, notes } = exportMesh(policy, {
		to,
		contracts,
		namespace: options.namespace ?? name,
	});
	for (const note of notes) console.error(`note: ${note}`);
	const whole = to === 'consul' ? resources : { apiVersion: 'v1', kind: 'List', items: resources };
	printRows(resources, options.json, () => JSON.stringify(whole, null, 2));
}
