import { parseSync } from 'vite';
import { type Finding, lineAt } from './finding.ts';
import { isTest, type Repository } from './repository.ts';

/** All simulated processes share these modules. Adapters of the real world are in no simulation. */
const SHARED = /^packages\/(?:flotilla|checkers|protocols)\/src\/(?!node\/)/;

/** Module state that simulated processes may share, with the reason. */
const ALLOWED: Readonly<Record<string, string>> = {
	'packages/flotilla/src/context/current.ts storage':
		'follows a chain of calls, never crosses processes',
	'packages/flotilla/src/features/two-phase-commit/atomic-run.ts runs':
		'follows a chain of calls, never crosses processes',
	'packages/flotilla/src/database/session/branch.ts paths':
		'follows a chain of calls, never crosses processes',
	'packages/flotilla/src/database/rows/row-decoding.ts decoders':
		'a pure function of a schema, kept',
	'packages/flotilla/src/database/rows/row-objects.ts builders':
		'a pure function of a list of columns, kept',
	'packages/flotilla/src/contract/validator.ts compiler':
		'no simulation sets it, and a compiled schema has the same results',
	'packages/flotilla/src/features/event-sourcing/aggregate.ts wireSchemas':
		'a pure function of a schema, kept',
	'packages/flotilla/src/contract/unknown-fields.ts leavesOfNode':
		'a pure function of a schema, kept',
	'packages/flotilla/src/contract/unknown-fields.ts planOfRoot':
		'a pure function of a schema, kept',
	'packages/flotilla/src/contract/union-values.ts withUnions': 'a pure function of a schema, kept',
	'packages/flotilla/src/contract/wire-form.ts converting': 'a pure function of a schema, kept',
	'packages/flotilla/src/contract/large-schema.ts conversions': 'a pure function of a schema, kept',
	'packages/flotilla/src/database/statements/sql-templates.ts templates':
		'a pure function of a template, kept',
	'packages/flotilla/src/database/session/session-state.ts readings':
		'a pure function of a template, kept',
	'packages/flotilla/src/database/server/sharing/reach.ts parsedCode':
		'a pure function of stored code, kept',
	'packages/flotilla/src/sql/tokens.ts phrases': 'a pure function of a phrase, kept',
	'packages/flotilla/src/features/crdt/state-size.ts knownBytes':
		'a pure function of an entry, kept',
	'packages/flotilla/src/database/statements/sql.ts listStrings':
		'a pure function of a length, kept',
	'packages/flotilla/src/database/migrations/migration-steps.ts knownTexts':
		'a pure function of a migration, kept',
	'packages/flotilla/src/database/migrations/merged-columns.ts known':
		'a pure function of migrations, kept',
	'packages/flotilla/src/database/migrations/table-rebuild.ts known':
		'a pure function of a migration, kept',
	'packages/flotilla/src/call/error-makers.ts made': 'a pure function of an operation, kept',
};

const CONTAINERS =
	/^(?:Array|Map|Set|WeakMap|WeakSet|WeakRef|AsyncLocalStorage|EventTarget|EventEmitter)$/;

const REMEDY =
	'keep it in what run() makes, so that each simulated process has its own; or add it to the list in ' +
	'scripts/tidy/state.ts with the reason why no process can notice another by it';

/** Simulated processes share modules, so a module may hold no state. */
export function checkState({ sources }: Repository): Finding[] {
	return sources
		.filter(({ path }) => SHARED.test(path) && !isTest(path))
		.flatMap(({ path, text }) =>
			parseSync(path, text)
				.program.body.flatMap((statement) => stateIn(statement, text))
				.filter(({ name }) => !(`${path} ${name}` in ALLOWED))
				.map(({ name, start }) => ({
					path,
					line: lineAt(text, start),
					problem: `${name} can change, and is shared by all simulated processes`,
					remedy: REMEDY,
				})),
		);
}

type Statement = ReturnType<typeof parseSync>['program']['body'][number];

/** Finds the declarations of a top-level statement that a process can change. */
function stateIn(statement: Statement, text: string): { name: string; start: number }[] {
	const declaration =
		statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
	const named = ({ start, end }: { start: number; end: number }) => ({
		name: text.slice(start, end).replace(/:[\s\S]*/, ''),
		start,
	});
	if (declaration?.type === 'VariableDeclaration') {
		return declaration.declarations
			.filter(({ id, init }) => {
				if (declaration.kind !== 'const') return true;
				if (/^[^:]*:\s*readonly/i.test(text.slice(id.start, id.end))) return false;
				if (init?.type === 'NewExpression') {
					return init.callee.type === 'Identifier' && CONTAINERS.test(init.callee.name);
				}
				if (init?.type === 'ArrayExpression') return init.elements.length === 0;
				return init?.type === 'ObjectExpression' && init.properties.length === 0;
			})
			.map(({ id }) => named(id));
	}
	if (declaration?.type !== 'ClassDeclaration') return [];
	return declaration.body.body.flatMap((member) =>
		member.type === 'PropertyDefinition' && member.static && !member.readonly
			? [named(member.key)]
			: [],
	);
}
