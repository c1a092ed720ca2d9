/**
 * Fills in the defaults of a protocol's constants.
 *
 * @throws {TypeError} A name is unknown, or a value is not a positive whole number.
 */
export function tuned<T extends object>(defaults: T, given: Partial<T> = {}): T {
	for (const [name, value] of Object.entries(given)) {
		if (!(name in defaults)) {
			throw new TypeError(`Unknown constant ${name}. Use ${Object.keys(defaults).join(', ')}.`);
		}
		if (!Number.isSafeInteger(value) || Number(value) < 1) {
			throw new TypeError(`${name} must be a whole number of at least 1, not ${value}.`);
		}
	}
	return { ...defaults, ...given };
}
