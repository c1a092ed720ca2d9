// Decides requests from exported resources, as the reference of each mesh describes it. It knows nothing of our policy.

export interface Request {
	readonly from: string;
	readonly to: string;
	readonly port: number;
	readonly path: string;
}

// biome-ignore lint/suspicious/noExplicitAny: the JSON of other systems, where a missing field must throw
type Json = any;

const selects = ({ matchLabels }: Json, service: string): boolean =>
	matchLabels['app.kubernetes.io/name'] === service;

/** Without an ALLOW policy everything passes. An absent or empty list matches all. */
function istio(resources: readonly Json[], { from, to, port, path }: Request): boolean {
	const has = (patterns: string[] | undefined, value: string): boolean =>
		!patterns?.length ||
		patterns.some((one) => (one.startsWith('*') ? value.endsWith(one.slice(1)) : one === value));
	const policies = resources.filter(
		({ spec, metadata }) =>
			spec.action === 'ALLOW' &&
			selects(spec.selector, to) &&
			!metadata.annotations['istio.io/dry-run'],
	);
	const matches = (rule: Json): boolean =>
		rule.from.some(({ source }: Json) =>
			has(source.principals, `cluster.local/ns/shop/sa/${from}`),
		) &&
		rule.to.some(
			({ operation }: Json) => has(operation.ports, String(port)) && has(operation.paths, path),
		);
	return policies.length === 0 || policies.some(({ spec }) => spec.rules.some(matches));
}

/** The route with the longest match counts, with its own authorizations and those of its Server. */
function linkerd(resources: readonly Json[], { from, to, port, path }: Request): boolean {
	const named = (reference: Json): Json =>
		resources.find(
			({ kind, metadata }) => kind === reference.kind && metadata.name === reference.name,
		);
	const server = resources.find(
		({ kind, spec }) => kind === 'Server' && spec.port === port && selects(spec.podSelector, to),
	);
	if (server === undefined || server.spec.accessPolicy === 'audit') return true;
	const matched = ({ spec }: Json): number => {
		const { type, value } = spec.rules[0].matches[0].path;
		return (
			new RegExp(type === 'PathPrefix' ? `^${value}` : `^${value}$`).exec(path)?.[0].length ?? 0
		);
	};
	const [route] = resources
		.filter(
			(one) =>
				one.kind === 'HTTPRoute' && named(one.spec.parentRefs[0]) === server && matched(one) > 0,
		)
		.sort((one, other) => matched(other) - matched(one));
	return resources
		.filter(
			({ kind, spec }) =>
				kind === 'AuthorizationPolicy' && [server, route].includes(named(spec.targetRef)),
		)
		.some(({ spec }) =>
			spec.requiredAuthenticationRefs.every((one: Json) =>
				named(one).spec.identityRefs.some(({ name }: Json) => name === from),
			),
		);
}

/** An exact source comes before `*`, and the first matching permission counts. The default of this cluster allows. */
function consul(entries: readonly Json[], { from, to, port, path }: Request): boolean {
	const name = port === 7400 ? to : `${to}-grpc`;
	const { Sources } = entries.find(
		({ Kind, Name }) => Kind === 'service-intentions' && Name === name,
	);
	const source =
		Sources.find(({ Name }: Json) => Name === from) ??
		Sources.find(({ Name }: Json) => Name === '*');
	const permission = source?.Permissions?.find(({ HTTP }: Json) =>
		HTTP.PathRegex
			? new RegExp(`^${HTTP.PathRegex}$`).test(path)
			: path.startsWith(HTTP.PathPrefix),
	);
	return (permission ?? source)?.Action !== 'deny';
}

export const allows = { istio, linkerd, consul };
