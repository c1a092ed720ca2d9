import type { Config } from '@flotilla/server';
import { fallback, directory as storefront } from '@shop/storefront';
import { customerTokens } from './customer-tokens.ts';
import { links } from './links.ts';

/** The shop with a process for each service, for `flotilla up`. */
export default {
	app: './fleet.ts',
	dataDir: '../../../../.flotilla',
	auth: { verifier: customerTokens },
	graphql: { links },
	rates: [
		{ by: 'address', requests: 1_200, perSeconds: 60 },
		{ by: 'principal', requests: 600, perSeconds: 60 },
	],
	pages: [{ at: '/', directory: storefront, fallback }],
} satisfies Config;
