// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code

/** A way to write TypeScript. Its module `index.ts` exports `'ok'` by default if it has loaded correctly. */
export type Style = Readonly<Record<string, string>> & { readonly 'index.ts': string };

const ok = "export default 'ok';";
const from = (specifier: string): string => `export { default } from '${specifier}';`;
const check = (condition: string): string => `\nexport default ${condition} ? 'ok' : 'wrong';`;
const mustNotRun = "throw new Error('The wrong module was loaded.');";

const jsxConfig = (compilerOptions: object): string => JSON.stringify({ compilerOptions });
const JSX_RUNTIME = `export const Fragment = '';
	export const jsx = (tag: string | Function, props: { children?: unknown }): string =>
		typeof tag === 'function' ? tag(props) : ['<', tag, '>', props.children, '</', tag, '>'].flat().join('');
	export { jsx as jsxs };`;

/** The files of each style lie in `src/NAME/`. */
export const styles: Readonly<Record<string, Style>> = {
	'js-extension': { 'index.ts': from('./a.js'), 'a.ts': from('./b.mjs'), 'b.mts': ok },
	'no-extension': {
		'index.ts': from('./a.service'),
		'a.service.ts': from('./b'),
		'b.ts': ok,
	},
	'stale-javascript': {
		'index.ts': from('./a.js'),
		'a.js': mustNotRun,
		'a.ts': from('./b.mjs'),
		'b.mjs': mustNotRun,
		'b.mts': from('./c'),
		'c/index.js': mustNotRun,
		'c/index.ts': from('@/stale-javascript/d.js'),
		'd.js': mustNotRun,
		'd.ts': from('#stale-javascript/e.js'),
		'e.js': mustNotRun,
		'e.ts': from('./plain.mjs'),
		'plain.mjs': "export default (await import('./f.js')).default;",
		'f.js': mustNotRun,
		'f.ts': ok,
	},
	'jsx-automatic': {
		'tsconfig.json': jsxConfig({
			jsx: 'react-jsx',
			jsxImportSource: '@ui',
			paths: { '@ui/*': ['./ui/*'] },
		}),
		'ui/jsx-runtime.ts': JSX_RUNTIME,
		'index.ts': from('./a.js'),
		'a.js': mustNotRun,
		'a.tsx': `import { Bold, Props } from './b';
			const same = <T,>(value: T) => value;
			const props: Props = { text: 'a' };
			${check('same(<><Bold key="k" {...props} /> &amp; c</>) === \'<><b>a</b> & c</>\'')}`,
		'b.tsx': `export interface Props { text: string }
			export const Bold = ({ text }: Props) => <b>{text as string}</b>;`,
	},
	'jsx-development': {
		'tsconfig.json': jsxConfig({ jsx: 'react-jsxdev', paths: { 'react/*': ['./*'] } }),
		'jsx-dev-runtime.ts':
			'export const jsxDEV = (...args: { lineNumber: number }[]) => args[4].lineNumber;',
		'index.ts': from('./a'),
		'a.tsx': check('<b /> === 2'),
	},
	'jsx-classic': {
		'tsconfig.json': jsxConfig({ jsx: 'react', jsxFactory: 'h', jsxFragmentFactory: 'Group' }),
		'h.ts': `export const Group = 'group';
			export const h = (tag: string, _: unknown, ...children: string[]) => [tag, ...children].join();`,
		'index.ts': from('./a'),
		'a.tsx': `import { Group, h } from './h';
			namespace Tags { export const Bold = 'b'; }
			${check("<><Tags.Bold>a</Tags.Bold></> === 'group,b,a'")}`,
	},
	'jsx-pragma': {
		'jsx-runtime.ts': JSX_RUNTIME,
		'index.ts': from('./a'),
		'a.tsx': `/** @jsxImportSource @/jsx-pragma */${check("<i>a</i> === '<i>a</i>'")}`,
	},
	'wrapped-javascript': { 'index.ts': from('./a.mts'), 'a.mts': from('./a.mjs'), 'a.mjs': ok },
	'file-before-directory': { 'index.ts': from('./a'), 'a.ts': ok, 'a/index.ts': mustNotRun },
	'directory-index': {
		'index.ts': from('./a'),
		'a/index.ts': from('./b/c/'),
		'a/b/c/index.ts': from('..'),
		'a/b/index.ts': ok,
	},
	'resolved-directory': { 'index.ts': check("import.meta.resolve('./').endsWith('/')") },
	'dynamic-import': { 'index.ts': "export default (await import('./a')).default;", 'a.ts': ok },
	'from-javascript': { 'index.ts': from('./a.mjs'), 'a.mjs': from('./b'), 'b.ts': ok },
	paths: { 'index.ts': from('@/paths/a.js'), 'a.ts': from('@exact'), 'exact.ts': ok },
	'paths-before-packages': { 'index.ts': from('stale'), 'fresh.ts': ok },
	'paths-into-node-modules': { 'index.ts': from('exporting') },
	'base-url': {
		'index.ts': from('src/base-url/a'),
		'a.ts': ok,
		'tsconfig.json': '{ "compilerOptions": { "baseUrl": "../.." } }',
	},
	'package-imports': { 'index.ts': from('#package-imports/a'), 'a.ts': ok },
	'referenced-tsconfig': {
		'index.ts': from('~/a'),
		'a.ts': ok,
		'tsconfig.json': '{ "files": [], "references": [{ "path": "./tsconfig.app.json" }] }',
		'tsconfig.app.json': '{ "compilerOptions": { "paths": { "~/*": ["${configDir}/*"] } } }',
	},
	'reference-that-includes-the-file': {
		'index.ts': from('./src/a'),
		'src/a.ts': from('~/b'),
		'src/b.ts': ok,
		'tsconfig.json': `{ "compilerOptions": { "strict": true }, "files": [],
			"references": [{ "path": "tsconfig.node.json" }, { "path": "tsconfig.test.json" }, { "path": "tsconfig.app.json" }] }`,
		'tsconfig.node.json': '{ "include": ["*.ts", "src/**/*.config.ts"] }',
		'tsconfig.test.json': '{ "exclude": ["src/?.ts"] }',
		'tsconfig.app.json':
			'{ "extends": "./tsconfig.json", "include": ["src"], "compilerOptions": { "paths": { "~/*": ["./src/*"] } } }',
	},
	'reference-that-imports-the-file': {
		'index.ts': from('./a'),
		'a.ts': from('~/b'),
		'b.ts': ok,
		'mocks/b.ts': mustNotRun,
		'tsconfig.json':
			'{ "references": [{ "path": "tsconfig.app.json" }, { "path": "tsconfig.test.json" }] }',
		'tsconfig.app.json':
			'{ "include": ["index.ts"], "compilerOptions": { "paths": { "~/*": ["./*"] } } }',
		'tsconfig.test.json': '{ "compilerOptions": { "paths": { "~/*": ["./mocks/*"] } } }',
	},
	'reference-of-an-empty-project': {
		'index.ts': from('~/a'),
		'a.ts': ok,
		'mocks/a.ts': mustNotRun,
		'tsconfig.json': `{ "compilerOptions": { "paths": { "~/*": ["./mocks/*"] } }, "files": [], "include": [],
			"references": [{ "path": "tsconfig.app.json" }] }`,
		'tsconfig.app.json': '{ "compilerOptions": { "paths": { "~/*": ["./*"] } } }',
	},
	enum: {
		'index.ts': `import { A, B } from './a';${check("A[A.Two] === 'Two' && B.X === 'x'")}`,
		'a.ts': "export enum A { One = 1, Two }\nexport const enum B { X = 'x' }",
	},
	'enum-of-imported-values': {
		'index.ts': `import { Base, Status, word } from './a';
			enum Payable { Open = Status.Open, Same = Status.Same, 'Über' = \`\${word}!\` }
			export enum Code { A = Base.First, B, 'C-1', D = B + 10, E, F = [1, 2].reduce((a, b) => {
				return a + b;
			}) }
			const text = \`
			A[A["B"] = void 0] = "B";\`;
			const all = [Object.values(Payable), Code.B, Code['C-1'], Code.E, Code[101], Code[3], text.trim().length];${check("all.join() === 'open,Same,a!,101,102,112,B,F,25'")}`,
		'a.ts': `export enum Status { Open = 'open', Same = 'Same' }
			export enum Base { First = 100 }
			export const word = 'a';`,
	},
	'fields-before-es2022': {
		'index.ts': `class Patch { name?: string; continue?: string; 'a-b'?: 1; static last?: 1; #own?: 1; price = 6
				own() { for (const _ of [1]) { continue; } return this.#own; } }
			const Inner = class extends (class { a = 1; }) { a!: number; b?: { class: 1 }; };
			const all = [{ name: 'n', ...new Patch() }, Object.keys(new Patch()), Object.keys(Patch), new Inner()];${check(`JSON.stringify(all) === '[{"name":"n","price":6},["price"],[],{"a":1}]'`)}`,
	},
	'computed-fields-before-es2022': {
		'index.ts': `const [A, B] = ['a', 'b'] as const;
			class Row { static first = new Row(0); [A] = 1; [B]?: 1; constructor(readonly c: number) {} }
			let key: string = A;
			class Plain { [key] = 1; [B]?: 1 }
			key = 'later';
			const all = [Row.first, new Row(2), new Plain(), Object.keys(Row)];${check(`JSON.stringify(all) === '[{"c":0,"a":1},{"c":2,"a":1},{"a":1},["first"]]'`)}`,
	},
	'assigned-fields-before-es2022': {
		'index.ts': `const log: unknown[] = [];
			class Model { set a(v: 1) { log.push(v); } set 'b-c'(v: 2) { log.push(v); } set d(v: 3) { log.push(v); } static set e(v: 0) { log.push(v); } }
			class Order extends Model { // comment
				a = 1; /** comment */ 'b-c' = 2; f?: 1; d = 3; static /* comment */ e = 0; #g = 4; 5 = this.#g; h = class { i = () => this; }
			}
			class Missing extends Error { message = 'Missing'; constructor() { super('id'); } }
			const [order, inner] = [new Order(), new (new Order().h)()];
			const all = [log.slice(0, 4), order, inner.i() === inner, new Missing()];${check(`JSON.stringify(all) === '[[0,1,2,3],{"5":4},true,{}]'`)}`,
	},
	'comments-among-members': {
		'index.ts': `import { Base } from './a';
			enum Status { Open, Paid // last
			}
			enum Kind { A = Base.A /* a */, B, C = (
				// c
				Base.Word
			) // d
			}
			const FIVE = 5;
			class Account {
				/**
				 * Empty.
				 */
				owner?: string;
				['computed']?: 1;
				retries =
					// why
					FIVE;
				/** Not empty. */
				limit = 100;
			}
			function first(classes: number[]) { const all = classes; for (const one of all) { if (one) { break; } return 0; } return 1; }
			const all = [Status.Paid, Object.values(Kind), Object.entries(new Account()), first([1, 0])];${check("all.join() === '1,A,B,7,8,w,retries,5,limit,100,1'")}`,
		'a.ts': "export enum Base { A = 7, Word = 'w' }",
	},
	'fields-since-es2022': {
		'index.ts': `enum Transformed {}\nclass A { b?: 1; }${check("'b' in new A()")}`,
		'tsconfig.json': '{ "compilerOptions": { "target": "ES2022" } }',
	},
	namespace: {
		'index.ts': `namespace A.B { export const c = 1; }\nimport c = A.B.c;${check('c === 1')}`,
	},
	'merged-namespace': {
		'index.ts': `const [max, count, shadowed, Hidden] = [1, 100, 100, { depth: 100 }];
			class Order {}
			namespace Limits {
				export const max = 5, shadowed = 6, byId = new Map<string, Order>();
				export let count: number | undefined;
				export const late = () => last();
				export namespace Inner { export const depth = 2; }
				namespace Hidden { export const secret = 3; }
				export interface Order {}
			}
			namespace Limits {
				const shadowed = 7;
				count = 1;
				export function last() { return [{ max }.max, ((max: number) => max)(8), shadowed, Inner.depth, Hidden.depth]; }
				export const order = new Order();
			}
			namespace Limits.Inner { export const sum = max + depth + (count ?? 0); }
			const all = [Limits.late(), Limits.Inner.sum, Limits.count, count];${check("all.join() === '5,8,7,2,100,8,1,100'")}`,
	},
	'merged-with-types': {
		'index.ts': `namespace parse { export interface Options {} }
			function parse() { return 1; }
			namespace parse { export const i = 2; }
			namespace parse { let sum = 0; for (var i = 0; i < 3; i++) sum += i; export const total = sum; }
			namespace Api.Error { export type Code = string; }
			namespace Api.Client { export const error = new Error('e'); }${check("[parse(), parse.i, parse.total, Api.Client.error.message].join() === '1,2,3,e'")}`,
	},
	'merged-with-declare': {
		'index.ts': `namespace A { export declare const late: number; export const process = 2; }
			namespace A { declare var process: object; declare var process: object; Object.assign(A, { late: 3 }); export const all = [typeof process, late]; }${check("A.all.join() === 'object,3'")}`,
	},
	'merged-enum-with-scopes': {
		'index.ts': `enum E { a = 1 }\nenum E { b = ((a: number) => a)(2) }${check('E.b === 2')}`,
	},
	'merged-enum': {
		'index.ts': `const [A, B, other] = [100, 200, { A: 4 }];
			enum E { A = 1, 'B' = Math.max(2, 0), Word = 'w' }
			enum E { C = A + B, D = other.A, Words = \`\${Word}\${Word}\` }
			function local() { enum E { F = A } return E.F; }${check("[E.C, E.D, E.Words, local()].join() === '3,4,ww,100'")}`,
	},
	'parameter-property': {
		'index.ts': `class A { b = this.a + 1; constructor(private a: number) {} }${check('new A(1).b === 2')}`,
	},
	'only-import-equals': {
		'package.json': '{ "type": "module" }',
		'index.ts': `import './a';\n${ok}`,
		'a.ts': "import path = require('node:path');\npath.join('a');",
	},
	'angle-cast': { 'index.ts': "export default <string>'ok';" },
	'type-import': {
		'index.ts': `import { Order, Line, total } from './a';
			import Shape from './types';
			import { Declared } from './declared';
			import { type Request } from 'not-installed';
			import { App } from 'flotilla';
			/** An Order. */
			class Cart { Order?: Order; Line: Line = { Line: \`Order\`, Order: 'Line' }; }
			export type All = [Shape, Declared, Request, App];${check('total(new Cart().Order) === 1')}`,
		'a.ts':
			'export interface Order {}\nexport type Line = {};\nexport const total = (_: unknown) => 1;',
		'types.ts': `export default interface Shape {}\n${mustNotRun}`,
		'declared.d.ts': 'export interface Declared {}',
	},
	'only-types-reexported': {
		'index.ts': `export { type Order } from './a';\nexport {} from './a';\n${ok}`,
		'a.ts': `export interface Order {}\n${mustNotRun}`,
	},
	'type-in-a-comment': {
		'index.ts': `import { Order } from './a.ts';\n// Order\nclass A { Order: Order = \`Order\`; }\n${ok}`,
		'a.ts': 'export type Order = string;',
	},
	'type-named-like-a-value': {
		'index.ts': `import './method';\nimport './local';\nimport './parameter';\nimport './own';\n${ok}`,
		'method.ts':
			"import { User } from './a';\nexport const all = { User(one: User) { return one; } };",
		'local.ts': "import { User } from './a';\nexport function f() { const User = 2; return User; }",
		'parameter.ts':
			"import { User } from './a';\nexport const f = ({ User }: { User: User }) => User;",
		'own.ts': 'interface User {}\nfunction f() { const User = 2; }\nexport { User, f };',
		'a.ts': 'export interface User {}',
	},
	'type-as-default-export': {
		'index.ts': `import * as all from './barrel';${check("Object.keys(all).join() === 'value'")}`,
		'barrel.ts': `import { one } from './a'; import Shape from './a';
			export { default as User } from './user';
			export { default as value } from './value';
			export { Shape };
			export default Shape;
			one();`,
		'user.ts': "import { User } from './a'\nexport default User\n",
		'value.ts': "import { one } from './a';\nexport default one;",
		'a.ts':
			'export interface User {}\nexport default interface Shape {}\nexport const one = () => 1;',
	},
	'type-export': {
		'index.ts': `import * as all from './barrel';${check("Object.keys(all).join() === 'Both,b,c,renamed'")}`,
		'barrel.ts': `export { Order, a as renamed, Both, b, c, Deep as Far } from './a';
			export { Only, default as Shape } from './types';
			import { Line } from '@/type-export/a';
			interface Own {}
			export { Line, Own };`,
		'a.ts': `export interface Order {}
			export type Line = {};
			export const a = 1, b = 2;
			export const { c, Both } = { c: 3, Both: 4 };
			export type Both = 4;
			export * from './deep';`,
		'deep.ts': 'export type Deep = 1;',
		'types.ts': `export type Only = 1;\nexport default interface Shape {}\n${mustNotRun}`,
	},
	'value-named-like-a-type': {
		'index.ts': `import * as all from './barrel';${check("Object.keys(all).join() === 'Last,Late,Nested,Second'")}`,
		'barrel.ts': "export { Second, Nested, Late, Last, Key, Local } from './a';",
		'a.ts': `export const first = Math.max(1, 2), url = import.meta.url, Second = \`\${first}\`,
				{ early = 1, Key: [Nested], Late } = { early: 1, Key: [1], Late: 1 }
			export let unset, Last
			const hidden = 1, Local = 2
			${['Second', 'Nested', 'Late', 'Last', 'Key'].map((name) => `export type ${name} = 1;`).join('')}
			export type { Shape as Local }; interface Shape {}`,
	},
	'type-export-from-a-package': {
		'index.ts': `import * as all from './barrel';${check("Object.keys(all).join() === 'a,b'")}`,
		'barrel.ts': `export { A, a } from '@acme/conditional';
			export { B, b } from '#type-export-from-a-package/b.js';`,
		'b.ts': 'export interface B {}\nexport const b = 1;',
	},
	'entry-of-a-workspace': {
		'index.ts': `import a from '@acme/no-main';
			import b from '@acme/no-extension';
			import c from '@acme/js-extension';${check("a + b + c === 'okokok'")}`,
	},
	'only-types': { 'index.ts': `import './a';\n${ok}`, 'a.ts': 'interface A {}' },
	'verbatim-imports': {
		'index.ts': `import { unused } from './a.ts';\nimport { log } from './log.ts';${check('log.length === 1')}`,
		'a.ts': "import { log } from './log.ts';\nexport const unused = log.push(1);",
		'log.ts': 'export const log: number[] = [];',
		'tsconfig.json': '{ "compilerOptions": { "verbatimModuleSyntax": true } }',
	},
	json: {
		'index.ts': `import plain, { name } from './a.json';
			import { same } from './with';${check("plain === same && name === 'a' && plain['b-c'] === 1")}`,
		'with.ts': "export { default as same } from './a.json' with { type: 'json' };",
		'a.json': '{ "name": "a", "b-c": 1, "default": 2 }',
	},
	'commonjs-package': {
		'index.ts': `#!/usr/bin/env node
			import path = require('node:path');${check("path.join(__dirname, 'index.ts') === __filename")}`,
		'package.json': '{ "type": "commonjs" }',
	},
	'commonjs-name-before-a-colon': {
		'index.ts': `const file = Date.now() > 0 ? __filename: '';${check("file.endsWith('index.ts')")}`,
	},
	'commonjs-default': { 'index.ts': `import all from 'transpiled';${check('all.default === 1')}` },
	'linked-workspace': { 'index.ts': from('@acme/linked') },
	'installed-sources': { 'index.ts': from('@acme/copied') },
	'installed-tsconfig': { 'index.ts': from('@acme/configured') },
	'installed-without-tsconfig': { 'index.ts': from('@acme/unconfigured') },
};

const workspace = (directory: string, name: string): Record<string, string> => ({
	[`${directory}/package.json`]: JSON.stringify({ name, version: '1.0.0', main: 'src/index.ts' }),
	[`${directory}/src/index.ts`]: "import { Word } from './word';\nexport default Word.Ok;",
	[`${directory}/src/word.ts`]: "export enum Word { Ok = 'ok' }",
});

/** The files that the styles need around them. `node_modules/@acme/linked` must link to `packages/linked`. */
export const surroundings: Readonly<Record<string, string>> = {
	'package.json': '{ "imports": { "#*": "./src/*" } }',
	'tsconfig.json': `{
		// Production lacks the first.
		"extends": ["@tsconfig/not-installed", "@acme/tsconfig", "./config/base"],
	}`,
	'config/base.json': `{ "compilerOptions": { "baseUrl": "..", /* "paths": {}, */ "paths": {
		"*": ["node_modules/*"], "@*": ["nowhere/*"], "@/*": ["nowhere/*", "src/*"], "@exact": ["src/paths/exact.ts"],
		"stale": ["src/paths-before-packages/fresh"],
	} } }`,
	'node_modules/@acme/tsconfig/tsconfig.json': '{ "compilerOptions": { "target": "ES2021" } }',
	'node_modules/exporting/package.json': '{ "exports": "./main.mjs" }',
	'node_modules/exporting/main.mjs': ok,
	'node_modules/exporting/index.js': mustNotRun,
	'node_modules/transpiled/index.js': 'exports.__esModule = true; exports.default = 1;',
	'node_modules/stale/index.js': mustNotRun,
	'node_modules/@acme/conditional/package.json': '{ "exports": { "import": "./a.ts" } }',
	'node_modules/@acme/conditional/a.ts': 'export interface A {}\nexport const a = 1;',
	'node_modules/@acme/no-main/package.json': '{}',
	'node_modules/@acme/no-main/index.ts': ok,
	'node_modules/@acme/no-extension/package.json': '{ "main": "src/index" }',
	'node_modules/@acme/no-extension/src/index.ts': ok,
	'node_modules/@acme/js-extension/package.json': '{ "main": "src/index.js" }',
	'node_modules/@acme/js-extension/src/index.ts': ok,
	'node_modules/@acme/configured/package.json': '{ "main": "src/index.ts" }',
	'node_modules/@acme/configured/tsconfig.json':
		'{ "compilerOptions": { "target": "ES2021", "paths": { "~/*": ["./src/*"] } } }',
	'node_modules/@acme/configured/src/index.ts': `import { A } from '~/a';${check("!('b' in new A())")}`,
	'node_modules/@acme/configured/src/a.ts': 'export class A { b?: 1 }',
	'node_modules/@acme/unconfigured/package.json': '{ "main": "index.ts" }',
	'node_modules/@acme/unconfigured/index.ts': `class A { b?: 1 }${check("'b' in new A()")}`,
	...workspace('packages/linked', '@acme/linked'),
	...workspace('node_modules/@acme/copied', '@acme/copied'),
};

/** A module that cannot load: its files, and its explanation from the place on. Lines are those of the source. */
export type Failure = readonly [files: Style, explanation: RegExp];

/** Moves lines in a transform. */
const ENUM = 'enum A { B, C }\ninterface D {\n}\n';

export const failures: Readonly<Record<string, Failure>> = {
	syntax: [
		{ 'index.ts': "import './a';", 'a.ts': '\nconst a: = 1;' },
		/a\.ts:2: SyntaxError: .*\n {4}const a: = 1;\nCorrect the syntax/,
	],
	'declared-twice': [
		{ 'index.ts': `${ENUM}const a = 1;\nconst a = 2;` },
		/index\.ts:5: SyntaxError: Identifier 'a' has already/,
	],
	'javascript-syntax': [
		{ 'index.ts': "import './a.mjs';", 'a.mjs': '\n\nconst = 1;' },
		/a\.mjs:3: SyntaxError/,
	],
	'missing-file': [
		{ 'index.ts': `${ENUM}import './gone';` },
		/index\.ts:4: Error: Cannot find module '.*gone'\.\n.*\nCorrect the import/,
	],
	'missing-package': [
		{ 'index.ts': "\nimport 'gone';" },
		/index\.ts:2: Error: Cannot find package 'gone'\.\n.*\nInstall the package/,
	],
	'missing-alias': [
		{ 'index.ts': "\nimport '@/gone';" },
		/index\.ts:2: .*'@\/gone': it matches '@\/\*' .* no file .*nowhere\/gone or .*src\/gone\.\n.*\nCorrect the import or/,
	],
	declarations: [
		{ 'index.ts': "export * from './a.js';", 'a.d.ts': 'export type A = 1;' },
		/index\.ts:1: .*a\.d\.ts is a declaration file.*\n.*\n.*`export type \*`/,
	],
	'throw-no-error': [
		{ 'index.ts': 'throw Object.create(null);' },
		/null prototype.* was thrown\. Throw an Error/,
	],
	'throw-no-message': [
		{ 'index.ts': 'throw Object.assign(new Error(), { message: null });' },
		/index\.ts:1: Error: null/,
	],
	accessor: [
		{ 'index.ts': 'export class A {\n\taccessor b = 1;\n}' },
		/index\.ts:2: SyntaxError: .*\n.*\n`accessor` fields are not supported/,
	],
	'unclosed-tag': [
		{ 'index.ts': "import './a.js';", 'a.tsx': '\nexport const a = <b></i>;' },
		/a\.tsx:2: SyntaxError: .*\n.*\nCorrect the syntax/,
	],
	'throw-in-jsx': [
		{
			'index.ts': "import './a';",
			'a.tsx': `/** @jsxRuntime classic @jsx Array */${ENUM}<b\n\tc="1">\n\t{'d'.repeat(-1)}\n</b>;`,
		},
		/a\.tsx:6\b.*RangeError/,
	],
	'missing-export': [
		{ 'index.ts': `${ENUM}import { b } from './a';\nb();`, 'a.ts': 'export {};' },
		/index\.ts:4: SyntaxError: .* export named 'b'\.\n.*\nCorrect the name/,
	],
	'throw-in-a-field': [
		{
			'index.ts': `${ENUM}class E {\n\ta = String(\n\t\t'b'.repeat(-1),\n\t\t1,\n\t);\n}\nnew E();`,
		},
		/index\.ts:6\b.*RangeError/,
	],
	throw: [
		{
			'index.ts': "import { fail } from './a';\nfail();",
			'a.ts': `${ENUM}export function fail() {\n\tthrow new RangeError('No secret');\n}`,
		},
		/a\.ts:5 \(called from .*index\.ts:2\): RangeError: No secret\./,
	],
	commonjs: [
		{ 'index.ts': "import 'node:path';\nmodule.exports = {};" },
		/index\.ts:2: ReferenceError: .*\n.*\nThis is an ES module/,
	],
	circularEnum: [
		{
			'index.ts': "import './b.ts';\nexport enum A { X }",
			'b.ts': "import { A } from './index.ts';\nexport const b = A.X;",
		},
		/b\.ts:2: .*\n.*\n.*into a third/,
	],
	decorator: [
		{ 'index.ts': `${ENUM}// a@b\n@sealed class E {}` },
		/index\.ts:5: SyntaxError: .*\n.*\nDecorators are not supported/,
	],
	json: [
		{ 'index.ts': "import './a.json';", 'a.json': '{\n"a": 1,\n}' },
		/a\.json.*Correct the JSON/s,
	],
	jsx: [{ 'index.ts': "import './a';", 'a.jsx': '' }, /a\.jsx.*name the file \.tsx/s],
	tsconfig: [
		{ 'index.ts': '', 'tsconfig.json': '{\n"a": 1\n"b": 2 }' },
		/tsconfig\.json:3: SyntaxError: The configuration of TypeScript is not valid/,
	],
};
