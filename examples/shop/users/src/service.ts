import { randomUUID } from 'node:crypto';
import { User, Users } from '@shop/contracts';
import { service } from 'flotilla';
import { sessions } from 'flotilla/sessions';
import { z } from 'zod';
import { migrations } from './migrations.ts';

/** The issuer of the tokens. The gateway accepts it with the keys of this service. */
export const tokenIssuer = 'shop';

const Account = z.object({ id: z.string(), passwordHash: z.string() });

export const users = service(
	Users,
	{ migrations, uses: [sessions] },
	({ tx, read, crypto, sessions }) => {
		const signedIn = sessions({ issuer: tokenIssuer });
		return {
			queries: {
				get: async ({ id }, { errors }) => {
					const user = await read(
						(t) => t.first(User)`select id, email, name from users where id = ${id}`,
					);
					if (user === undefined) throw errors.notFound({ id });
					return user;
				},

				keys: () => read((t) => signedIn.keys(t)),
			},

			commands: {
				register: async ({ email, name, password }, { errors }) => {
					// Hashing is slow on purpose. Inside the transaction it would block others.
					const passwordHash = await crypto.hashPassword(password);
					const user = { id: randomUUID(), email, name };
					return tx(async (t) => {
						const { changes } = await t.run`
						insert into users (id, email, name, password_hash, created_at_ms)
						values (${user.id}, ${email}, ${name}, ${passwordHash}, ${Date.now()})
						on conflict do nothing`;
						if (changes === 0) throw errors.emailTaken({ email });
						return user;
					});
				},

				signIn: async ({ email, password }, { errors }) => {
					const account = await read(
						(t) => t.first(Account)`
						select id, password_hash from users where lower(email) = ${email.toLowerCase()}`,
					);
					const matches = await crypto.verifyPassword(password, account?.passwordHash);
					if (account === undefined || !matches) throw errors.wrongCredentials({});
					return tx((t) => signedIn.begin(t, { subject: account.id, scopes: ['user'] }));
				},

				renew: ({ refreshToken }) => tx((t) => signedIn.renew(t, refreshToken)),
				signOut: ({ refreshToken }) => tx((t) => signedIn.end(t, refreshToken)),

				prepareKeys: () =>
					tx(async (t) => {
						await signedIn.prepareKeys(t);
					}),
			},
		};
	},
);
