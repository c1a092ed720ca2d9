import { app, type Environment, service } from 'flotilla';
import { Desk, Page, Questions, Replies } from './contracts.ts';

const migrations = [
	{
		name: '0001-page',
		sql: `create table page (id bigint not null primary key, text text not null, version bigint not null);
			insert into page (id, text, version) values (1, '', 0);`,
	},
];

function book({
	read,
	tx,
}: Pick<Environment<typeof Questions, Record<never, never>>, 'read' | 'tx'>) {
	return {
		queries: { read: () => read((t) => t.one(Page)`select text, version from page`) },
		commands: {
			write: ({ text }: { readonly text: string }) =>
				tx(
					(t) =>
						t.one(
							Page,
						)`update page set text = ${text}, version = version + 1 returning text, version`,
				),
		},
	};
}

const desk = service(Desk, { needs: { questions: Questions, replies: Replies } }, ({ call }) => ({
	queries: { read: ({ book }, { consistency }) => call[book].read(undefined, { consistency }) },
	commands: { write: ({ book, text }) => call[book].write({ text }, { idempotencyKey: text }) },
}));

const library = app('library', [
	service(Questions, { migrations }, book),
	service(Replies, { migrations }, book as never),
	desk,
]);
export default library;
