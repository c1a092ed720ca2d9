import { authRoutes, authVerifier } from '@flotilla/better-auth/gateway';
import type { Config } from '@flotilla/server';
import { Identity } from './src/identity-contract.ts';

const editor = ['member', 'editor', 'webhooks'];
const roles = { owner: editor, admin: editor, member: ['member'] };

export default {
	app: './src/app.ts',
	routes: authRoutes(Identity),
	auth: { verifier: (fleet) => authVerifier(fleet, Identity, { roles }) },
	mcp: { operations: ['papers.list', 'papers.write'] },
	pages: [{ at: '/', directory: './dist/page' }],
} satisfies Config;
