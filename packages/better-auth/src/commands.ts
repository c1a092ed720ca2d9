import type { Auth } from 'better-auth';
import type { z } from 'zod';
import type { AuthCommands } from './contract.ts';
import { initOf, messageOf, SESSION_COOKIE } from './http-message.ts';
import { ADDRESS_HEADER } from './options.ts';

/** The handlers of `authCommands`. */
export type AuthHandlers = {
	readonly [Name in keyof AuthCommands]: (
		input: z.output<AuthCommands[Name]['input']>,
	) => Promise<z.input<AuthCommands[Name]['output']>>;
};

export function handlersOf(auth: Auth): AuthHandlers {
	const find = async <Row>(model: string, fields: Readonly<Record<string, string>>) => {
		const where = Object.entries(fields).map(([field, value]) => ({ field, value }));
		return (await auth.$context).adapter.findOne<Row>({ model, where });
	};
	return {
		async authRequest(input) {
			const request = requestOf(input);
			if (request === undefined)
				return { status: 400, headers: [], body: 'This is no valid HTTP request.' };
			const response = await auth.handler(request);
			return { ...(await messageOf(response)), status: response.status };
		},
		async authSession({ token }) {
			// The plugin `bearer` may give a token percent-encoded. A signed one has no `%` of its own.
			const value = encodeURIComponent(token).replaceAll('%25', '%');
			const found = await auth.api.getSession({
				headers: new Headers({ cookie: `${SESSION_COOKIE}=${value}` }),
				// No cookie with a later expiry could reach the browser from here.
				query: { disableRefresh: true, disableCookieCache: true },
			});
			if (!found) return {};
			const { userId, expiresAt } = found.session;
			return { session: { userId, expiresAtMs: expiresAt.getTime() } };
		},
		async authOrganization({ name }) {
			// Users choose slugs, so one must not capture the requests for the id of another organization.
			const found =
				(await find<{ id: string }>('organization', { id: name })) ??
				(await find<{ id: string }>('organization', { slug: name }));
			return found === null ? {} : { id: found.id };
		},
		async authRoles(member) {
			const found = await find<{ role: string }>('member', member);
			return found === null ? {} : { roles: found.role.split(',').map((role) => role.trim()) };
		},
	};
}

/** Returns `undefined` if HTTP cannot have that method, URL, header or body. */
function requestOf({
	method,
	url,
	address,
	...message
}: Parameters<AuthHandlers['authRequest']>[0]): Request | undefined {
	try {
		const init = initOf(message);
		// The gateway gives the network of an IPv6 address.
		init.headers.set(ADDRESS_HEADER, address.replace(/\/\d+$/, ''));
		return new Request(url, { method, ...init });
	} catch {
		return undefined;
	}
}
