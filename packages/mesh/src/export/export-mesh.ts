import { type Contract, FlotillaError } from 'flotilla';
import { checkedServices } from '../policy/names.ts';
import type { MeshPolicy } from '../policy/policy.ts';
import { calleesOf, transportNote } from './callees.ts';
import { consul } from './consul.ts';
import { istio } from './istio.ts';
import { linkerd } from './linkerd.ts';

/** The options of an export. */
export interface ExportOptions {
	readonly to: 'istio' | 'linkerd' | 'consul';
	readonly contracts: readonly Contract[];
	/** The namespace of Kubernetes. Each service has a service account of its name there. */
	readonly namespace: string;
}

/** The rules for another mesh. */
export interface MeshExport {
	/** Resources of Kubernetes, or configuration entries of Consul in the order in which to write them. */
	readonly resources: readonly object[];
	/** The parts of the policy that they do not express. */
	readonly notes: readonly string[];
}

/**
 * Translates a policy for a team that runs another mesh.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the policy or the namespace has a mistake.
 */
export function exportMesh(
	policy: MeshPolicy,
	{ to, contracts, namespace }: ExportOptions,
): MeshExport {
	const { enforce = true, split } = policy;
	const services = checkedServices(policy, contracts);
	if (!/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(namespace)) {
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			`'${namespace}' is not the name of a namespace.`,
		);
	}
	const taken = services.find((name) => services.includes(`${name}-grpc`));
	if (to === 'consul' && taken !== undefined) {
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			`'${taken}-grpc' would name two services in Consul. Rename yours.`,
		);
	}
	const exporter = { istio, linkerd, consul }[to];
	return {
		resources: calleesOf(policy, services).flatMap((callee) =>
			exporter(callee, { namespace, enforce }),
		),
		notes: [
			transportNote,
			'The mesh does not check principals, and the processes still need a fleet token.',
			...(split
				? [
						'`split` is not exported: a process chooses instances itself. Start them with --release and --weight.',
					]
				: []),
			...(to === 'consul' && !enforce
				? ['Consul has no dry run, so `enforce: false` allows every call.']
				: []),
			...(to === 'istio'
				? [
						'Istio also closes the other ports of these pods. Add a policy for your scraper of metrics.',
					]
				: []),
		],
	};
}
