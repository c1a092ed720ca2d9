import { upcastInput } from '../../../call/sent-input.ts';
import { versionIn } from '../../../context/identity.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { errorText } from '../../../errors/error-text.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import { readerOf } from '../../../service/stored-commands.ts';
import { incompatible } from './incompatibility.ts';
import { type BegunSaga, inputOf } from './stored-saga.ts';

/**
 * The input of a saga as the handler of this version takes it.
 *
 * @throws {FlotillaError} See `incompatible`.
 */
export async function currentInput(saga: BegunSaga, versions: ServedVersions): Promise<unknown> {
	const version = versionIn(saga.operation);
	const { since = version, schemaVersion } = saga;
	const older = versions.older.get(version);
	const reader = readerOf(versions.current, { version, since, schemaVersion }, older);
	if ('problem' in reader) throw incompatible(reader);
	const upcast = upcastInput(reader.operation, { input: inputOf(saga), schemaVersion });
	if ('problem' in upcast) {
		const isNewer = upcast.cause === 'newer';
		throw incompatible({ problem: `its input ${upcast.problem}`, isNewer });
	}
	const input = await checkedBy(reader.operation, upcast.value);
	if (reader.operation === versions.current) return input;
	return checkedBy(versions.current, converted(older?.conversion.input, input));
}

function converted(conversion: ((input: never) => unknown) | undefined, input: unknown): unknown {
	try {
		return conversion === undefined ? input : conversion(input as never);
	} catch (error) {
		throw incompatible({ problem: `the conversion of its input failed: ${errorText(error)}` });
	}
}

async function checkedBy({ input: schema }: Operation, input: unknown): Promise<unknown> {
	const checked = await schema?.check(input);
	if (checked?.issues === undefined) return checked?.value;
	const { path, message } = checked.issues[0] ?? {};
	const problem = `its input does not match the contract (${path || 'the value'}: ${message})`;
	throw incompatible({ problem });
}
