import type { KubernetesOptions } from '@flotilla/mesh';
import { UsageError } from '../usage-error.ts';

export interface ClusterFlags {
	readonly kubernetes?: string;
	readonly account?: readonly string[];
	readonly configMap?: string;
}

/** Returns the cluster whose pods may join, if the flags name one. @throws {UsageError} */
export function clusterOf(flags: ClusterFlags): KubernetesOptions | undefined {
	const { kubernetes: namespace, account = [], configMap } = flags;
	if (namespace !== undefined)
		return { namespace, configMap, accounts: Object.fromEntries(account.map(parseAccount)) };
	if (account.length === 0 && configMap === undefined) return undefined;
	throw new UsageError('--account and --config-map need --kubernetes with the namespace.');
}

function parseAccount(text: string): readonly [string, readonly string[]] {
	const [, name, services] = /^([\w.-]+)=([\w-]+(?:,[\w-]+)*)$/.exec(text) ?? [];
	if (name !== undefined && services !== undefined) return [name, services.split(',')];
	throw new UsageError(`--account gives '${text}'. Write one such as back=users,products.`);
}
