import { type App, app, contract, service } from 'flotilla';
import { z } from 'zod';

const Key = z.object({ key: z.string() });
const Text = z.object({ value: z.string() });

export const Registers = contract('registers', {
	version: 1,
	queries: { get: { input: Key, output: z.string().nullable() } },
	commands: { append: { input: Key.extend(Text.shape) } },
});

const migrations = [
	{
		name: '001-registers',
		sql: 'create table registers (key text not null primary key, value text not null)',
	},
];

const registers: App = app('registers', [
	service(Registers, { migrations }, ({ read, tx }) => ({
		queries: {
			get: ({ key }) =>
				read(
					async (t) =>
						(await t.all(Text)`select value from registers where key = ${key}`)[0]?.value ?? null,
				),
		},
		commands: {
			append: ({ key, value }) =>
				tx(async (t) => {
					await t.run`insert into registers values (${key}, ${value})
						on conflict (key) do update set value = registers.value || excluded.value`;
				}),
		},
	})),
]);
export default registers;
