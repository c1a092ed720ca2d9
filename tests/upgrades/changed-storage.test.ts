import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import {
	checkPair,
	old,
	type Pair,
	type Project,
	removing,
	start,
	steps,
} from './testing-starts.ts';

const whole = start();
const part = (process: string, serve = ['notes']) => start({ process, serve });
/** Earlier versions kept the databases of `flotilla up` in the directory of each process. */
const oldPart = (directory: string) => steps(start({ directory, serve: ['notes'] }), old);
const group = (project: Project) => project.startGroup();

const moving =
	(from: string, to: string, endings = ['.sqlite', '.storage.json', '.shared']) =>
	({ root }: Project) => {
		mkdirSync(join(root, to, '..'), { recursive: true });
		for (const ending of endings) renameSync(join(root, from + ending), join(root, to + ending));
	};
const copying =
	(from: string, to: string) =>
	({ root }: Project) =>
		cpSync(join(root, from), join(root, to), { recursive: true });
const editing =
	(file: string, from: string, to: string) =>
	({ root }: Project) =>
		writeFileSync(join(root, file), readFileSync(join(root, file), 'utf8').replace(from, to));

const pairs: Readonly<Record<string, Pair>> = {
	'one process, then a process for each service': { first: whole, second: part('notes-1') },
	'a process for each service, then one process': { first: part('notes-1'), second: whole },
	'processes that are grouped differently': {
		first: part('notes-1'),
		second: part('core-1', ['notes', 'tags']),
	},
	'the directory of a process, named alone': {
		first: part('notes-1'),
		second: start({ directory: 'desk-notes-1', serve: ['notes'] }),
	},
	'an old directory, then processes': { first: steps(whole, old), second: part('notes-1') },
	'old processes, then the same': { first: oldPart('desk-notes-1'), second: part('notes-1') },
	'old processes, then others': { first: oldPart('desk-notes-1'), second: part('core-1') },
	'old processes, then one process': { first: oldPart('desk-notes-1'), second: whole },
	'old processes inside the directory, then one process': {
		first: oldPart('desk/notes-1'),
		second: whole,
	},
	'a copy beside the directory': {
		first: steps(whole, copying('desk', 'desk-copy-1')),
		second: whole,
	},
	'a restored backup': {
		first: steps(
			whole,
			copying('desk', '../backup'),
			whole,
			removing('desk'),
			copying('../backup', 'desk'),
		),
		second: whole,
	},
	'a service that is added': { first: start({ services: ['notes'] }), second: whole },
	'a service that is removed, as in a rollback': {
		first: whole,
		second: start({ services: ['notes'] }),
	},
	'members, then the same': { first: group, second: group },
	'old data of one process and of several': {
		first: steps(whole, oldPart('desk-notes-1')),
		second: whole,
		rejection: /'notes' has 2 databases.*desk\/notes\.sqlite and .*desk-notes-1\/notes\.sqlite/,
		remedy: [removing('desk-notes-1/notes.sqlite'), 2],
	},
	'a deleted SQLite file': {
		first: steps(whole, removing('desk/notes.sqlite*')),
		second: whole,
		rejection: /missing: .*desk\/notes\.sqlite.*move notes\.storage\.json out of/,
		remedy: [removing('desk/notes.storage.json'), 1],
	},
	'a deleted SQLite file of an old process': {
		first: steps(oldPart('desk-notes-1'), removing('desk-notes-1/notes.sqlite*')),
		second: part('notes-1'),
		rejection: /missing: .*remove "notes" from "databases"/,
		remedy: [editing('desk-notes-1/flotilla.json', '["notes"]', '[]'), 1],
	},
	'a service that moves to a process with another directory': {
		first: whole,
		second: start({ serve: ['notes'] }),
		rejection: /'tags' is in .*desk\/tags\.sqlite, but 'serve' leaves/,
		remedy: [moving('desk/tags', '../other/tags', ['.sqlite', '.storage.json']), 2],
	},
	'a renamed service': {
		first: whole,
		second: start({ services: ['memos', 'tags'] }),
		rejection: /desk\/notes\.sqlite, and 'memos' would start empty in .*desk\/memos\.sqlite/,
		remedy: [moving('desk/notes', 'desk/memos'), 2],
	},
	'a renamed app in the same directory': {
		first: whole,
		second: start({ app: 'office', directory: 'desk' }),
		rejection: /belongs to the app 'desk'/,
		remedy: [editing('desk/flotilla.json', '"desk"', '"office"'), 2],
	},
	'a renamed app in its default directory': {
		first: whole,
		second: start({ app: 'office' }),
		rejection: /desk\/notes\.sqlite under the app name 'desk', but would start empty in .*office/,
		remedy: [({ root }) => mkdirSync(join(root, 'office')), 1],
	},
	'a named directory, then the default one': {
		first: start({ directory: 'production' }),
		second: whole,
		rejection: /production\/notes\.sqlite, from a start with .* would start empty in .*desk/,
		remedy: [({ root }) => mkdirSync(join(root, 'desk')), 1],
	},
	'SQLite, then members': {
		first: whole,
		second: group,
		rejection: /desk\/notes\.sqlite, which is not replicated.*desk-[abc]/,
	},
	'members, then SQLite': {
		first: group,
		second: whole,
		rejection: /desk-a belongs to a member.*desk\/notes\.sqlite/,
		remedy: [removing('desk-?'), 1],
	},
	'old members, then SQLite': {
		first: steps(group, old),
		second: whole,
		rejection: /belongs to a member/,
	},
	'members, then a renamed service': {
		first: group,
		second: (project) => project.startGroup({ services: ['memos', 'tags'] }),
		rejection: /no service 'notes'/,
	},
	'a record of a newer version': {
		first: steps(whole, editing('desk/notes.storage.json', '"format":1', '"format":2')),
		second: whole,
		rejection: /has format 2/,
	},
};

for (const [name, pair] of Object.entries(pairs)) {
	test(`${name}: the second start ${pair.rejection ? 'is rejected' : 'serves the same data'}`, () =>
		checkPair(pair));
}
