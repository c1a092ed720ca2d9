import { readFile } from 'node:fs/promises';
import { FlotillaError } from 'flotilla';
import { Agent, request } from 'undici';
import { meshLimits } from '../limits.ts';

/** The cluster whose pods may join with the token of their service account. */
export interface KubernetesOptions {
	/** The namespace of the pods. A pod may run the service that has the name of its account. */
	readonly namespace: string;
	/** The API server. Default: that of the cluster in which the control plane runs. */
	readonly url?: string;
	/** The directory with `token` and `ca.crt` of the control plane. Default: that of its pod. */
	readonly directory?: string;
}

/** The status of a TokenReview of authentication.k8s.io/v1. */
interface Review {
	readonly authenticated?: boolean;
	readonly audiences?: readonly string[];
	readonly user?: { readonly username?: string };
}

/**
 * Asks the API server for the account of a token. It also rejects tokens of pods that are gone.
 *
 * @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`; `FLOTILLA_UNAVAILABLE`: the API server gave no review.
 */
export async function accountOf(
	token: string,
	audience: string,
	cluster: KubernetesOptions,
): Promise<string> {
	const review = await reviewOf({ token, audiences: [audience] }, cluster).catch((cause: Error) => {
		const message = `Kubernetes did not review the token: ${cause.message}.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
	});
	return accountIn(review, audience, cluster.namespace);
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

async function reviewOf(spec: object, cluster: KubernetesOptions): Promise<Review> {
	const {
		url = 'https://kubernetes.default.svc',
		directory = '/var/run/secrets/kubernetes.io/serviceaccount',
	} = cluster;
	// Read each time, because Kubernetes replaces both files.
	const own = await readFile(`${directory}/token`, 'utf8');
	const dispatcher = new Agent({ connect: { ca: await readFile(`${directory}/ca.crt`) } });
	try {
		const { statusCode, body } = await request(
			`${url}/apis/authentication.k8s.io/v1/tokenreviews`,
			{
				method: 'POST',
				headers: { authorization: `Bearer ${own.trim()}`, 'content-type': 'application/json' },
				body: JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec }),
				signal: AbortSignal.timeout(meshLimits.reportMs / 2),
				dispatcher,
			},
		);
		const text = await body.text();
		if (statusCode === 201) return JSON.parse(text).status;
		throw new Error(
			`it responded with ${statusCode}. The control plane needs the role system:auth-delegator`,
		);
	} finally {
		await dispatcher.destroy();
	}
}
