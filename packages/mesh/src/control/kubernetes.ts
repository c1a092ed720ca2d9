import { FlotillaError } from 'flotilla';
import { callApi } from './kubernetes-api.ts';
import type { Pod } from './roster.ts';

/** The cluster whose pods may join with the token of their service account. */
export interface KubernetesOptions {
	/** The namespace of the pods. */
	readonly namespace: string;
	/** The services that the pods of each account may run. Any other account may run the service with its name. */
	readonly accounts?: Readonly<Record<string, readonly string[]>> | undefined;
	/** An existing ConfigMap, in whose key `authorities.pem` the control plane keeps the authorities for new pods. */
	readonly configMap?: string | undefined;
	/** The API server. Default: that of the cluster in which the control plane runs. */
	readonly url?: string;
	/** The directory with `token` and `ca.crt` of the control plane. Default: that of its pod. */
	readonly directory?: string;
}

/** The status of a TokenReview of authentication.k8s.io/v1. */
interface Review {
	readonly authenticated?: boolean;
	readonly audiences?: readonly string[];
	readonly user?: {
		readonly username?: string;
		readonly extra?: Readonly<Record<string, readonly string[]>>;
	};
}

/**
 * Asks the API server for the account and the pod of a token. It also rejects tokens of pods that are gone.
 *
 * @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`; `FLOTILLA_UNAVAILABLE`: the API server gave no review.
 */
export async function reviewToken(
	token: string,
	audience: string,
	cluster: KubernetesOptions,
): Promise<{ readonly services: readonly string[]; readonly pod: Pod | undefined }> {
	const apiVersion = 'authentication.k8s.io/v1';
	const response = await callApi<{ status: Review }>(cluster, {
		method: 'POST',
		path: `/apis/${apiVersion}/tokenreviews`,
		body: { apiVersion, kind: 'TokenReview', spec: { token, audiences: [audience] } },
	}).catch((cause: Error) => {
		const message = `Kubernetes did not review the token: ${cause.message}.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
	});
	const review = response?.status ?? {};
	const account = accountIn(review, audience, cluster.namespace);
	return { services: servicesOf(account, cluster), pod: podIn(review) };
}

export function servicesOf(
	account: string,
	{ accounts = {} }: KubernetesOptions,
): readonly string[] {
	return new Map(Object.entries(accounts)).get(account) ?? [account];
}

function podIn({ user }: Review): Pod | undefined {
	const name = user?.extra?.['authentication.kubernetes.io/pod-name']?.[0];
	const uid = user?.extra?.['authentication.kubernetes.io/pod-uid']?.[0];
	return name && uid ? { name, uid } : undefined;
}

/** @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED` */
export function accountIn(
	{ authenticated, audiences, user }: Review,
	audience: string,
	namespace: string,
): string {
	const prefix = `system:serviceaccount:${namespace}:`;
	if (
		authenticated === true &&
		audiences?.includes(audience) &&
		user?.username?.startsWith(prefix)
	) {
		return user.username.slice(prefix.length);
	}
	const message = `The token must belong to a service account in '${namespace}', and have the audience '${audience}'.`;
	throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
}
