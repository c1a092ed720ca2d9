import type { Schema } from '../../contract/schema.ts';
import type { StateMachineSettings } from './definition.ts';

const key = /^[\w-]{43}$/;

export function settingsSchema(): Schema {
	const text = { type: 'string' };
	const json = () => ({
		type: 'object',
		properties: {
			member: text,
			members: { type: 'object' },
			privateKey: text,
			token: text,
			listenHost: text,
		},
		required: ['member', 'members', 'privateKey', 'token'],
	});
	const standard = {
		version: 1,
		vendor: 'flotilla',
		validate,
		jsonSchema: { input: json, output: json },
	} as const;
	return { '~standard': standard };
}

function validate(value: unknown) {
	const {
		member,
		members,
		privateKey,
		token,
		listenHost = '',
	} = (value ?? {}) as Partial<StateMachineSettings>;
	const keys = Object.values(members ?? {}).map((one) => one?.publicKey);
	const hasKeys =
		keys.length > 0 && keys.every((one) => key.test(one)) && new Set(keys).size === keys.length;
	const rules = [
		['member', typeof member === 'string', 'must be the name of this member'],
		['members', hasKeys, 'must have { address, publicKey } by name, each with its own key'],
		['privateKey', key.test(privateKey ?? ''), "must be the 'd' of an Ed25519 JSON Web Key"],
		['token', typeof token === 'string' && token.length >= 16, 'must have at least 16 characters'],
		['listenHost', typeof listenHost === 'string', 'must be a host'],
	] as const;
	const issues = rules.flatMap(([name, holds, message]) =>
		holds ? [] : [{ path: [name], message }],
	);
	return issues.length > 0 ? { issues } : { value };
}
