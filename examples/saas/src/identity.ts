import { betterAuth } from '@flotilla/better-auth';
import { bearer } from 'better-auth/plugins/bearer';
import { organization } from 'better-auth/plugins/organization';
import { service } from 'flotilla';
import { z } from 'zod';
import { Identity } from './identity-contract.ts';
import { Papers } from './papers-contract.ts';

const settings = z.object({ secret: z.string(), origin: z.url() });
const options = { migrations: [], uses: [betterAuth], needs: { papers: Papers }, settings };

export const identity = service(Identity, options, ({ betterAuth, settings }) => {
	const auth = betterAuth({
		secret: settings.secret,
		baseURL: settings.origin,
		emailAndPassword: { enabled: true },
		// An MCP client has no cookies, and sends the token of a session instead.
		plugins: [organization(), bearer()],
	});
	return {
		commands: { ...auth.commands },
		// Both commit with the row that Better Auth creates.
		onCreated: {
			user: ({ id }, t) => t.emit.signedUp({ id }),
			member: ({ role, organizationId: tenant }, t) => {
				const text = 'This is your first paper. An editor decides whether it is published.';
				if (role === 'owner')
					t.enqueue.papers.write({ name: 'welcome.txt', text }, { tenant: String(tenant) });
			},
		},
	};
});
