import type { StoredResponse, VersionRange } from '../../../call/operation-versions.ts';
import { overlap } from '../../../call/operation-versions.ts';
import { DeclaredError } from '../../../contract/declared-error.ts';
import { checkNow } from '../../../contract/schema.ts';
import { withoutSecrets } from '../../../contract/secret-fields.ts';
import type { FlotillaError } from '../../../errors/flotilla-error.ts';
import { recordedError } from '../../../errors/recorded-errors.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import { succeeded } from '../../../work/command-record.ts';

/** The result or the error with which a saga ends. */
export interface SagaResponse extends StoredResponse {
	/** The major versions in which it means what its code has meant. Absent in the platform's errors, and in the data of 0.1. */
	readonly versions?: VersionRange | undefined;
}

/** @param version That of its saga, in which a response without one was made. */
export function readResponse(json: string, version: number): SagaResponse {
	return { versions: { since: version, version }, ...JSON.parse(json) };
}

/** A schema does not show another unit, so a response of another major version needs a conversion, or the proof that there is none. */
function inCurrentVersion(
	versions: ServedVersions,
	response: SagaResponse,
): SagaResponse | undefined {
	const { current, version, responseSince: since } = versions;
	if (response.versions === undefined || overlap(response.versions, { since, version }))
		return response;
	if (response.outcome === succeeded && current.output === undefined) return response;
	return versions.currentResponse(response.versions.version, response);
}

/** Reads the response of a saga by the contract of its command. A problem is the rest of a sentence. */
export function settledOf(
	versions: ServedVersions,
	stored: SagaResponse,
):
	| { readonly value: unknown }
	| { readonly error: DeclaredError | FlotillaError }
	| { readonly problem: string; readonly ofVersion?: number } {
	const command = versions.current;
	const stopped = recordedError(command.address, stored);
	if (stopped !== undefined) return { error: stopped };
	const response = inCurrentVersion(versions, stored);
	if (response === undefined) {
		const ofVersion = stored.versions?.version ?? 1;
		const remedy =
			ofVersion < command.version ? ': give `olderVersion` the conversion `recorded`' : '';
		return {
			problem: `is of version ${ofVersion} of the contract, and nothing converts it${remedy}`,
			ofVersion,
		};
	}
	const { outcome, value } = response;
	const schema = outcome === succeeded ? command.output : command.errors.get(outcome)?.data;
	const checked = schema === undefined ? { value } : checkNow(schema, value);
	if (checked.issues !== undefined) {
		const { path, message } = withoutSecrets(command, checked.issues)[0] ?? {};
		return { problem: `does not match the contract (${path || 'the value'}: ${message})` };
	}
	if (outcome === succeeded) return { value: checked.value };
	return { error: new DeclaredError(command.address, outcome, checked.value) };
}
