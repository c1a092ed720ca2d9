import { malformed } from '@flotilla/http';
import { isTenant } from 'flotilla/internal';
import { throwInvalidOptions } from '../rejections.ts';

type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/** The header in which `httpClient` names an organization. */
const ORGANIZATION_HEADER = 'flotilla-organization';

/** A request whose credentials are verified. Its client has chosen everything but the address. */
export interface VerifierRequest {
	/** The IP address at the other end of its connection. */
	readonly address: string;
	/** By names in lower case. */
	readonly headers: Headers;
	readonly method: string;
	/** The path and the query, without the prefix that names an organization. */
	readonly url: string;
	/** The host that the client has called, also behind a trusted proxy. It may have a port. */
	readonly host: string;
	/** Returns the tenant of the organization that it names; `undefined` for none, or an unknown one. The caller may be no member. */
	namedTenant(): Promise<string | undefined>;
}

/** The places where requests name an organization, beside the header `Flotilla-Organization`. Names are percent-encoded. */
export interface OrganizationNames {
	/** A further header, such as `X-Team-Id`. */
	readonly header?: string;
	/** With `/orgs`, every route is also served below `/orgs/NAME`. No route may lie there itself. */
	readonly pathPrefix?: string;
	/** With `shop.example`, the host `NAME.shop.example` names an organization. */
	readonly subdomainOf?: string;
	/** The subdomains that name none. Default: `www`, `api` and `app`. */
	readonly otherSubdomains?: readonly string[];
	/** Returns the tenant for a name, such as an id for a slug; `undefined` for an unknown one. Default: the name is the tenant. */
	readonly tenantOf?: (name: string) => string | undefined | Promise<string | undefined>;
}

/** The parts of a request from which a `VerifierRequest` is made. */
export interface RequestParts {
	readonly socket?: { readonly remoteAddress?: string | undefined };
	readonly headers?: Headers;
	readonly method?: string | undefined;
	readonly url?: string;
	readonly host?: string;
	/** The segment after `pathPrefix`. */
	readonly organizationInPath?: string | undefined;
}

/** One verification's view of a request. It looks the tenant up at most once. */
export class NamingRequest implements VerifierRequest {
	readonly address: string;
	readonly headers: Headers;
	readonly method: string;
	readonly url: string;
	readonly host: string;
	/** The name of its organization. */
	readonly organization: string | undefined;
	readonly #names: OrganizationNames | undefined;
	#tenant: Promise<string | undefined> | undefined;

	/** @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: the name is invalid, or there are two different ones. */
	constructor(parts: RequestParts, names: OrganizationNames | undefined) {
		this.address = parts.socket?.remoteAddress ?? '';
		this.headers = parts.headers ?? {};
		this.method = parts.method ?? '';
		this.url = parts.url ?? '';
		this.host = parts.host ?? '';
		this.#names = names;
		if (names === undefined && this.headers[ORGANIZATION_HEADER] === undefined) return;
		const given = [
			...organizationHeaders(names ?? {}).flatMap((name) => this.headers[name] ?? []),
			parts.organizationInPath,
			names && subdomainIn(this.host, names),
		];
		const [name, another] = new Set(given.filter((one) => one !== undefined).map(decodedName));
		if (another !== undefined) malformed('The request names two different organizations.');
		this.organization = name;
	}

	namedTenant(): Promise<string | undefined> {
		this.#tenant ??= this.#lookUp();
		return this.#tenant;
	}

	async #lookUp(): Promise<string | undefined> {
		const tenantOf = this.#names?.tenantOf;
		if (this.organization === undefined || tenantOf === undefined) return this.organization;
		return (await tenantOf(this.organization)) ?? undefined;
	}
}

/** The headers that may choose the tenant of a request, in lower case. */
export function organizationHeaders(names: OrganizationNames | undefined): readonly string[] {
	if (names === undefined) return [];
	return [ORGANIZATION_HEADER, ...(names.header === undefined ? [] : [names.header.toLowerCase()])];
}

/** Splits `/orgs/acme/notes` into `acme` and `/notes`; `undefined` for a URL that names no organization. */
export function splitOrganization(
	url: string,
	pathPrefix: string | undefined,
): readonly [name: string, url: string] | undefined {
	if (pathPrefix === undefined || !url.startsWith(`${pathPrefix}/`)) return undefined;
	const [, name, rest = ''] = /^\/([^/?]+)(\/.*)$/.exec(url.slice(pathPrefix.length)) ?? [];
	return name === undefined ? undefined : [name, rest];
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: requests for one of the paths would lose their start. */
export function rejectPathsBelow(pathPrefix: string | undefined, paths: readonly string[]): void {
	const hidden = paths.find((path) => splitOrganization(path.replace(/\*$/, '*/'), pathPrefix));
	if (hidden === undefined) return;
	throwInvalidOptions(`the route ${hidden} lies below the pathPrefix of organizations()`);
}

function subdomainIn(host: string, names: OrganizationNames): string | undefined {
	const { subdomainOf, otherSubdomains = ['www', 'api', 'app'] } = names;
	const name = host.toLowerCase().replace(/\.?(?::\d*)?$/, '');
	if (subdomainOf === undefined || !name.endsWith(`.${subdomainOf}`)) return undefined;
	const subdomain = name.slice(0, -subdomainOf.length - 1);
	return otherSubdomains.includes(subdomain) ? undefined : subdomain;
}

function decodedName(text: string): string {
	try {
		const name = decodeURIComponent(text);
		// A proxy in front may resolve dots, and so see another route than the gateway.
		if (isTenant(name) && name !== '.' && name !== '..') return name;
	} catch {
		// It is rejected below.
	}
	malformed('The name of the organization must be 1 to 255 characters, percent-encoded.');
}
