import type { Address } from 'flotilla/run';
import { addressOf } from '../config/address.ts';
import { UsageError } from '../usage-error.ts';

/** @throws {UsageError} The value of the option is no address. */
export function addressIn(option: string, text: string): Address {
	const address = addressOf(text);
	if (address !== undefined) return address;
	throw new UsageError(`${option} gives '${text}', which is no address such as 10.0.0.4:7400.`);
}
