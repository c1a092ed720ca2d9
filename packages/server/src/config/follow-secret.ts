import { bareMessage, keepingLastValid, secretReader } from 'flotilla/internal';
import { warn } from '../terminal/warn.ts';

/**
 * Returns a function for the current secret of a setting. With `file:/PATH`, each call reads the file. While that is
 * unusable or `check` throws, it warns once and returns the last valid secret.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the secret is unusable now.
 */
export function followSecret(
	name: string,
	setting: string,
	check?: (name: string, secret: string) => void,
): () => string {
	const read = secretReader(name, setting);
	const readChecked = (): string => {
		const secret = read();
		check?.(name, secret);
		return secret;
	};
	return keepingLastValid(readChecked, (error) =>
		warn(`${bareMessage(error)} The old secret stays.`),
	);
}
