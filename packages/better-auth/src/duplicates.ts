// Better Auth looks for a value before it writes it, mostly without a transaction. The loser of a race gets past that check.

import { APIError } from 'better-auth/api';
import { type FlotillaError, isFlotillaError } from 'flotilla';

/** The errors of Better Auth's own checks, by unique index and kind of statement. */
const rejections: Readonly<Record<string, { readonly code: string; readonly message: string }>> = {
	'auth_organization_slug InsertQueryNode': {
		code: 'ORGANIZATION_ALREADY_EXISTS',
		message: 'Organization already exists',
	},
	'auth_organization_slug UpdateQueryNode': {
		code: 'ORGANIZATION_SLUG_ALREADY_TAKEN',
		message: 'Organization slug already taken',
	},
	'auth_user_email InsertQueryNode': {
		code: 'USER_ALREADY_EXISTS_USE_ANOTHER_EMAIL',
		message: 'User already exists. Use another email.',
	},
};

const otherRejection = { code: 'ALREADY_EXISTS', message: 'A unique value is already taken' };

export function isDuplicate(error: unknown): error is FlotillaError {
	return isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT') && error.details.kind === 'unique';
}

/** Turns the unique violation of a statement of Better Auth into a response with the status 400. */
export function rejectionOf(duplicate: FlotillaError, statementKind: string): Error {
	// SQLite names the column, and PostgreSQL the index.
	const index = String(duplicate.details.constraint).replace('.', '_');
	const body = rejections[`${index} ${statementKind}`] ?? otherRejection;
	// Better Auth recovers from some violations, which it finds by the cause. In the body, the cause would reach the client.
	return Object.assign(APIError.from('BAD_REQUEST', body), { cause: duplicate });
}
