import { readFile } from 'node:fs/promises';
import { Agent, request } from 'undici';
import { meshLimits } from '../limits.ts';

interface ApiRequest {
	readonly method: 'GET' | 'POST' | 'PATCH';
	readonly path: string;
	readonly body?: object;
}

/**
 * Calls the API server with the service account of the control plane.
 *
 * @returns The object; `undefined` if a GET finds none.
 */
export async function callApi<Result>(
	cluster: { readonly url?: string; readonly directory?: string },
	{ method, path, body }: ApiRequest,
): Promise<Result | undefined> {
	const {
		url = 'https://kubernetes.default.svc',
		directory = '/var/run/secrets/kubernetes.io/serviceaccount',
	} = cluster;
	// Read each time, because Kubernetes replaces both files.
	const token = await readFile(`${directory}/token`, 'utf8');
	const dispatcher = new Agent({ connect: { ca: await readFile(`${directory}/ca.crt`) } });
	try {
		const response = await request(url + path, {
			method,
			headers: {
				authorization: `Bearer ${token.trim()}`,
				'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
			},
			body: body === undefined ? null : JSON.stringify(body),
			signal: AbortSignal.timeout(meshLimits.reportMs / 2),
			dispatcher,
		});
		const { statusCode } = response;
		const text = await response.body.text();
		if (statusCode < 300) return JSON.parse(text);
		if (statusCode === 404 && method === 'GET') return undefined;
		const advice =
			statusCode === 403 ? '. The account of the control plane needs a role for it' : '';
		throw new Error(`${method} ${path} got the status ${statusCode}${advice}`);
	} finally {
		await dispatcher.destroy();
	}
}
