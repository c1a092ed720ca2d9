import type { Config } from '@flotilla/server';

// The settings of the app for `flotilla dev` and `flotilla run`. Environment variables such as
// FLOTILLA_PORT override them, and arguments override those.
export default {
	app: './src/app.ts',
	port: 8080,
	// limits: { bodyBytes: 16_777_216, drainMs: 30_000 },
	// Every operation of this app requires a token with the scope `till`. `flotilla dev` makes one
	// for this machine. To accept tokens of your users, add a verifier:
	//
	//   auth: jwt({ issuer: 'https://login.example', audience: 'my-api', scopes: ['till'] }),
	//
	// with `jwt` of the package @flotilla/gateway. Without it, `flotilla run` rejects all calls.
} satisfies Config;
