import type { Cryptography } from '../host/cryptography.ts';
import type { Tokens } from '../host/secrets.ts';
import { ResultCipher } from '../work/result-cipher.ts';
import type { Service } from './service.ts';

/** Whether a service has a database, and an operation that it serves or may call has secret fields. */
export function storesSecrets({
	contract,
	needs,
	olderVersions = [],
	migrations,
}: Service): boolean {
	const contracts = [
		contract,
		...Object.values(needs),
		...olderVersions.map((one) => one.contract),
	];
	return (
		migrations !== undefined &&
		contracts.some(({ operations }) => operations.values().some(({ secret }) => secret.length > 0))
	);
}

export function cipherOf(
	service: Service,
	keys: Tokens | undefined,
	crypto: Cryptography,
): ResultCipher {
	const isEncrypting = storesSecrets(service);
	return new ResultCipher({ service: service.contract.name, isEncrypting, keys, crypto });
}
