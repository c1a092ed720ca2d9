import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import { isEncrypted, type ResultCipher } from '../../../work/result-cipher.ts';
import type { Incompatibility } from './incompatibility.ts';
import { type Changes, type Entry, hasOutcome } from './journal.ts';

/** Returns changes as they are stored. A compensation goes into the ciphertext too, because it is made from the result. */
export function encryptedChanges(changes: Changes, cipher: ResultCipher): Changes {
	if (!cipher.isEncrypting) return changes;
	const entries = changes.entries.map((entry) => {
		const { value, compensation = null } = entry;
		if (!hasOutcome(entry) || (value === '' && compensation === null)) return entry;
		const encrypted = cipher.encrypt(`${JSON.stringify(compensation)}\n${value}`);
		return { ...entry, value: encrypted, compensation: undefined };
	});
	return { ...changes, entries };
}

/** Reads stored entries. Without their key they stay as they are, and the saga must wait for a process that has it. */
export function decryptedEntries(
	stored: readonly Entry[],
	cipher: ResultCipher,
): { readonly entries: readonly Entry[]; readonly unreadable?: Incompatibility } {
	try {
		return { entries: stored.map((entry) => decryptedEntry(entry, cipher)) };
	} catch (error) {
		return { entries: stored, unreadable: missingKey(error) };
	}
}

/** Explains an error of `ResultCipher.decrypt`. Throws any other one again. */
export function missingKey(error: unknown): Incompatibility {
	if (!isFlotillaError(error, 'FLOTILLA_RESULT_UNREADABLE')) throw error;
	return { problem: 'it is encrypted with a key that FLOTILLA_ENCRYPTION_KEY does not list' };
}

function decryptedEntry(entry: Entry, cipher: ResultCipher): Entry {
	if (!isEncrypted(entry.value)) return entry;
	const text = cipher.decrypt(entry.value);
	const end = text.indexOf('\n');
	const compensation = JSON.parse(text.slice(0, end)) ?? undefined;
	return { ...entry, value: text.slice(end + 1), compensation };
}
