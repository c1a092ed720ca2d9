// A correct app whose commands check before their transaction, and again in it. A rival decides when they continue.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Titled = Id.extend({ title: z.string() });
const Draft = Titled.extend({ status: z.string(), updatedAt: z.int() });

export const Drafts = contract('drafts', {
	version: 1,
	commands: {
		create: { input: Titled },
		claim: { input: Titled },
		rename: { input: Titled },
		remove: { input: Id },
		submit: { input: Id },
		expire: { input: z.object({ size: z.int().optional() }) },
		resume: {},
	},
});

const tables = `
	create table drafts (id text primary key, title text not null unique, status text not null, updated_at bigint not null)`;

const resumed = Promise.withResolvers<void>();

/** Lets the waiting command continue at once, so that its transaction joins the commit of this one. */
function resuming(committing: Promise<unknown>): Promise<void> {
	resumed.resolve();
	return committing.then(() => {});
}

const options = { migrations: [{ name: '0001', sql: tables }] };

const drafts = service(Drafts, options, ({ tx, read }) => ({
	commands: {
		create: ({ id, title }) =>
			tx(async (t) => void (await t.run`insert into drafts values (${id}, ${title}, 'open', 0)`)),
		claim: async ({ id, title }) => {
			if (await read((t) => t.first(Id)`select * from drafts where title = ${title}`)) return;
			await resumed.promise;
			await tx(
				(t) => t.run`insert into drafts values (${id}, ${title}, 'open', 0) on conflict do nothing`,
			);
		},
		rename: ({ id, title }) =>
			resuming(tx((t) => t.run`update drafts set title = ${title} where id = ${id}`)),
		remove: ({ id }) => resuming(tx((t) => t.run`delete from drafts where id = ${id}`)),
		submit: async ({ id }) => {
			const draft = await read((t) => t.one(Draft)`select * from drafts where id = ${id}`);
			if (draft.status !== 'open') return;
			await resumed.promise;
			await tx(
				(t) => t.run`update drafts set status = 'submitted' where id = ${id} and status = 'open'`,
			);
		},
		expire: async () => {
			const old = await read(
				(t) =>
					t.all(Id)`select id from drafts where status = 'open' and updated_at < ${Date.now()}`,
			);
			await resumed.promise;
			await tx(async (t) => {
				for (const { id } of old)
					await t.run`update drafts set status = 'expired' where id = ${id} and status = 'open'`;
			});
		},
		resume: () => resuming(tx(() => {})),
	},
}));

export default app('drafts', [drafts]);
