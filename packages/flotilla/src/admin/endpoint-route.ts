import { type AdminEndpoint, httpRoute } from './http-route.ts';
import type { NamedRoute } from './route.ts';

/** Creates the route to an endpoint. If that stands for several processes, both steps of a request go to the same one. */
export function endpointRoute(endpoint: AdminEndpoint): NamedRoute {
	const direct = httpRoute(endpoint);
	const { resolve } = endpoint;
	if (resolve === undefined) return direct;
	const routeTo = (url: string): NamedRoute => httpRoute({ ...endpoint, url });
	const choose = async (timeoutMs: number): Promise<string> => {
		const urls = await resolve();
		if (urls.length < 2) return urls[0] ?? endpoint.url;
		const probe = { operation: 'processes/list', input: {}, timeoutMs, forward: false };
		const attempts = urls.map(async (url) => {
			await routeTo(url).survey(probe);
			return url;
		});
		return Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
	};
	return {
		...direct,
		survey: async (request) => {
			const url = await choose(request.timeoutMs);
			const { processes, failures } = await routeTo(url).survey(request);
			return { processes: processes.map((one) => ({ ...one, via: [url, ...one.via] })), failures };
		},
		run: ({ via: [url = endpoint.url, ...via], ...request }) =>
			routeTo(url).run({ ...request, via }),
	};
}
