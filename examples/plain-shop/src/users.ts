import { randomUUID } from 'node:crypto';
import { service } from 'flotilla';
import { sessions } from 'flotilla/sessions';
import { z } from 'zod';
import { issuer, Users } from './contracts.ts';

const migrations = [
	{
		name: '0001-users',
		sql: `
			create table users (
				id text primary key,
				email text not null,
				name text not null,
				password_hash text not null,
				created_at_ms bigint not null
			);
			create unique index users_by_email on users (lower(email));`,
	},
];

const Login = z.object({ id: z.string(), passwordHash: z.string() });

export const users = service(Users, { migrations, uses: [sessions] }, (environment) => {
	const { read, tx, crypto } = environment;
	const tokens = environment.sessions({ issuer });
	return {
		queries: { keys: () => read((t) => tokens.keys(t)) },
		commands: {
			register: async ({ email, name, password }, { errors }) => {
				// Hashing is slow on purpose, so it comes before the transaction.
				const passwordHash = await crypto.hashPassword(password);
				const id = randomUUID();
				return tx(async (t) => {
					const { changes } = await t.run`
						insert into users values (${id}, ${email}, ${name}, ${passwordHash}, ${Date.now()})
						on conflict do nothing`;
					if (changes === 0) throw errors.emailTaken({ email });
					return { id, email, name };
				});
			},
			signIn: async ({ email, password }, { errors }) => {
				const login = await read(
					(t) => t.first(Login)`
						select id, password_hash from users where lower(email) = ${email.toLowerCase()}`,
				);
				const matches = await crypto.verifyPassword(password, login?.passwordHash);
				if (login === undefined || !matches) throw errors.wrongCredentials({});
				const { token } = await tx((t) => tokens.begin(t, { subject: login.id, scopes: ['user'] }));
				return { token };
			},
			prepareKeys: () => tx((t) => tokens.prepareKeys(t)),
		},
	};
});
