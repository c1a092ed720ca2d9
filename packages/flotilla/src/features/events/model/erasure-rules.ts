import { isRequiredText, type LoggedType } from '../../../contract/compile-events.ts';
import type { Contract } from '../../../contract/contract.ts';
import { knownFields } from '../../../contract/unknown-fields.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { AnyImplementation, Service } from '../../../service/service.ts';

/** Whether a service erases persons, or may hear that another one did. */
export function meetsErasures({ contract, needs }: Service): boolean {
	return [contract, ...Object.values(needs)].some((one) => erasuresOf(one).length > 0);
}

function erasuresOf({ events }: Contract): readonly string[] {
	return [...events.values()].filter(({ erases }) => erases).map(({ name }) => name);
}

/**
 * Rejects a service that would keep personal fields which no erasure reaches.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function checkErasure({ contract, needs }: Service, { on = {} }: AnyImplementation): void {
	for (const type of contract.events.values()) {
		if (type.reach !== 'durable' && (type.personal || type.erases)) {
			const message = `The event ${type.address} is invalid: it may be lost, so it can neither have \`personal\` fields nor erase them.`;
			throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
		}
		checkPersonal(type, contract);
	}
	for (const [need, emitter] of Object.entries(needs)) {
		checkHandlesErasure(`The service '${contract.name}'`, emitter, Object.keys(on[need] ?? {}));
	}
}

/** Rejects a reader that handles events with personal fields, but not all events that erase them. */
export function checkHandlesErasure(
	reader: string,
	emitter: Contract,
	handled: readonly string[],
): void {
	const personal = handled.find((name) => emitter.events.get(name)?.personal !== undefined);
	const missed = erasuresOf(emitter).find((name) => !handled.includes(name));
	if (personal === undefined || missed === undefined) return;
	const message = `${reader} gets personal fields with the event '${personal}' of ${emitter.name}. It must also handle '${missed}', and delete its copies there.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}

/** Rejects personal fields that cannot be erased. */
export function checkPersonal(
	{ address, data, personal, allTenants }: LoggedType,
	contract: Contract,
): void {
	if (personal === undefined) return;
	const reject = (reason: string): never => {
		const message = `The personal fields of the event ${address} are invalid: ${reason}.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	};
	if (!isRequiredText(data.json, personal.of)) {
		reject(`\`of\` is '${personal.of}', but must name a required string field of its data`);
	}
	const known = knownFields(data.json);
	const wrong = personal.fields.find((name) => {
		const field = known.get(name);
		return field?.required !== false || field.schemas.some((schema) => 'default' in Object(schema));
	});
	if (wrong !== undefined)
		reject(
			`'${wrong}' must be an optional field of its data without a default, because an erasure removes it`,
		);
	if (erasuresOf(contract).length === 0)
		reject(`the contract ${contract.name} has no event with \`erases: true\``);
	const narrow = erasuresOf(contract).find((name) => !contract.events.get(name)?.allTenants);
	if (allTenants && narrow !== undefined)
		reject(`they are for all tenants, so '${narrow}' needs \`allTenants: true\` to erase them`);
}
