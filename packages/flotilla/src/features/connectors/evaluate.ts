import { isTenant, tenantLengthMax } from '../../context/principal.ts';
import type { EventType } from '../../contract/compile-events.ts';
import { storedJson } from '../../contract/stored-json.ts';
import { isSchemaVersion, schemaVersionOf, type Upcast, upcast } from '../../contract/upcast.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { Limits } from '../../limits.ts';
import { upcastUnversioned } from '../events/model/unversioned.ts';
import { fromCloudEvent } from './cloud-event.ts';
import type { ExternalEvent, Inbound } from './definition.ts';

/** The fate of a message. `t.emit` and every database take an accepted one, so no invalid message can block its inbound connector. */
export type Verdict =
	| { readonly kind: 'skipped' }
	| {
			readonly kind: 'failed';
			readonly error: string;
			/** Whether its schema version is newer than the contract, so that the inbound connector should wait for an update. */
			readonly isNewer?: boolean;
	  }
	| {
			readonly kind: 'accepted';
			/** The name of the event. */
			readonly name: string;
			readonly data: unknown;
			/** The same for all copies of the event. */
			readonly identity: string;
			readonly traceparent: string | undefined;
			readonly tenant: string | undefined;
	  };

/** Decodes and validates a message of another system. Never throws. */
export function evaluate(
	{ types, decode = fromCloudEvent, tenants = [] }: Inbound,
	message: BrokerMessage,
	limits: Limits,
): Verdict {
	try {
		const external = decode(message);
		if (typeof external.type !== 'string') throw new Error("'decode' returned no type.");
		const type = types.get(external.type);
		if (type === undefined) return { kind: 'skipped' };
		const { id, traceparent } = external;
		const current = upcastExternal(type, external);
		if ('problem' in current) {
			const error = printable(`The message for ${type.address} ${current.problem}.`);
			return { kind: 'failed', error, isNewer: current.cause === 'newer' };
		}
		const data = current.value;
		const stored = storedJson(type.data, data, limits, 'eventLength');
		if ('problem' in stored) throw new Error(`It is no ${type.address}: ${stored.problem}.`);
		checkKey(data, type.key);
		if (type.personal !== undefined) checkKey(data, type.personal.of);
		const tenant = trustedTenant(external, tenants);
		const scope = tenant === undefined ? '' : `${JSON.stringify(tenant)} `;
		const identity = id === undefined ? `at ${message.cursor}` : `${scope}id ${id}`;
		return { kind: 'accepted', name: type.name, data, identity, traceparent, tenant };
	} catch (error) {
		return { kind: 'failed', error: printable(errorText(error)) };
	}
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`, for a sender that waits. */
export function unlessFailed(verdict: Verdict): Verdict {
	if (verdict.kind !== 'failed') return verdict;
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', `The event was not emitted. ${verdict.error}`);
}

function trustedTenant(
	{ tenant }: ExternalEvent,
	trusted: NonNullable<Inbound['tenants']>,
): string | undefined {
	if (tenant === undefined || trusted === 'ignored') return undefined;
	if (!isTenant(tenant))
		throw new Error(`Its tenant is not a string of 1 to ${tenantLengthMax} characters.`);
	if (trusted === 'all' || trusted.includes(tenant)) return tenant;
	throw new Error(
		`It names the tenant '${tenant}', which the option \`tenants\` of the inbound connector does not allow.`,
	);
}

function upcastExternal(type: EventType, { data, schemaVersion }: ExternalEvent): Upcast {
	if (isSchemaVersion(schemaVersion)) return upcast(type, data, schemaVersion);
	if (schemaVersion !== undefined) throw new Error('Its schema version is not a positive integer.');
	if (type.upcasters.length === 0) return { value: data };
	return upcastUnversioned(type, JSON.stringify(data ?? null), schemaVersionOf(type));
}

/** Errors of parsers quote their input, which must reach neither a database nor a terminal as it is. */
function printable(text: string): string {
	return text.replaceAll(/[\p{Cc}\p{Cs}]/gu, ' ');
}

/** Checks a field that the log stores in a separate column. */
function checkKey(data: unknown, field: string): void {
	const key = (data as Record<string, string>)[field] as string;
	if (key.length <= formatLimits.orderingKeyLength && !key.includes('\0') && key.isWellFormed())
		return;
	throw new Error(
		`Its '${field}' must have at most ${formatLimits.orderingKeyLength} characters of Unicode, without NUL.`,
	);
}
