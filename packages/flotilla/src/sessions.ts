/**
 * Sessions of users, with refresh tokens and signed access tokens: `service(contract, { uses: [sessions] }, …)`.
 *
 * @module
 */

export { sessions } from './features/sessions/feature.ts';
export type {
	KeySet,
	SessionOptions,
	Sessions,
	SessionTokens,
	VerificationKey,
} from './features/sessions/sessions.ts';
