// Generates the type `Config` and the tables of docs/reference/configuration.md from the schema of @flotilla/server.
import { processOptions, sections } from '../../packages/server/src/config/options.ts';
import { schema } from '../../packages/server/src/config/schema.ts';
import {
	leavesOf,
	type Option,
	type Options,
	type ValueType,
} from '../../packages/server/src/config/value-types.ts';
import { table } from './markdown.ts';

export const CONFIG_TYPES_FILE = 'packages/server/src/config/config.ts';

const HEAD = `// Generated from options.ts and the tables of limits by \`npm run reference\`. Do not edit.

import type {
	CorsOptions,
	ErrorFormat,
	GatewayOptions,
	GatewayRoute,
	Link,
	Pages,
	RequestRate,
	Transform,
	Verifier,
} from '@flotilla/gateway';
import type { MeshPolicy } from '@flotilla/mesh';
import type { App } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import type { ContractsLock } from 'flotilla/internal';
import type { Address, Registry, RunOptions, TlsOptions } from 'flotilla/run';
import type { VerifierOfFleet } from './verifier-of-fleet.ts';
`;

const ABOUT_CONFIG = `/**
 * The argument of \`serve\`, and the default export of \`flotilla.config.ts\`. Variables and flags override it.
 *
 * @example
 * export default { app: './src/app.ts', port: 9000, limits: { drainMs: 30_000 } } satisfies Config;
 */`;

const code = (text: string | undefined): string => (text === undefined ? '' : `\`${text}\``);

/** Returns the text of `CONFIG_TYPES_FILE`. */
export function configTypes(): string {
	const groups = Object.entries(schema).flatMap(([key, { type }]) => {
		const item = type.options === undefined ? type.typeAt?.('') : type;
		if (item?.options === undefined) return [];
		const about = `/** ${item === type ? 'The keys' : 'An entry'} of \`${key}\`. */`;
		return [interfaceOf(about, item.typescript, item.options, item.required)];
	});
	const defaulted = Object.entries(schema)
		.filter(([key, option]) => option.default !== undefined || key === 'projectDir')
		.map(([key, { type }]) => `\treadonly ${key}: ${type.typescript};\n`);
	const settings = `/** A validated configuration with its defaults, except those of limits. */
export interface Settings extends Config {\n${defaulted.join('')}}\n`;
	return [HEAD, interfaceOf(ABOUT_CONFIG, 'Config', schema), ...groups, settings].join('\n');
}

function interfaceOf(
	about: string,
	name: string,
	options: Options,
	required: ValueType['required'] = [],
): string {
	const members = Object.entries(options).map(([key, option]) => {
		const { typescript } = option.type;
		const type = required.includes(key) ? `: ${typescript}` : `?: ${typescript} | undefined`;
		return `\t/** ${commentOf(option)} */\n\treadonly ${key}${type};\n`;
	});
	return `${about}\nexport interface ${name} {\n${members.join('')}}\n`;
}

function commentOf(option: Option): string {
	const { description, type, variable } = option;
	return [
		description.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, '$1'),
		type.typescript === 'number' && `Must be ${type.expected}.`,
		option.default !== undefined && `Default: ${code(`${option.default}`)}.`,
		variable && `Variable: ${code(variable)}.`,
	]
		.filter(Boolean)
		.join(' ');
}

/** Returns a section with a table for each kind of option. */
export function configTables(): string {
	const keys = Object.entries(sections).map(
		([title, options]) => `## ${title}\n\n${optionsTable(options)}`,
	);
	const processes = table(
		'key | value | meaning',
		Object.entries(processOptions).map(([key, { type, description }]) => [
			code(key),
			expectedOf(type),
			description,
		]),
	);
	return [...keys, `## An entry of \`processes\`\n\n${processes}`].join('\n\n');
}

function optionsTable(options: Options): string {
	const rows = [...leavesOf(options)].map(([key, option]) => [
		code(key),
		[option.variable, option.flag?.split(' ')[0]].filter(Boolean).map(code).join(', '),
		expectedOf(option.type),
		[
			option.description,
			option.default !== undefined && `Default: ${code(`${option.default}`)}.`,
			option.isReloadable && 'Reloadable.',
		]
			.filter(Boolean)
			.join(' '),
	]);
	return table('key | variable, flag | value | meaning', rows);
}

/** Marks objects, calls and literals as code. */
function expectedOf({ expected }: ValueType): string {
	return expected.replaceAll(/\(call.*|\w+\(.*?\)|\{.*\}|\[.*\]|'\w+'|\b(?:true|false)\b/g, code);
}
