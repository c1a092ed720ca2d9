import { InvalidArgumentError } from 'commander';

/** The grammar of github.com/distribution/reference. */
const PART = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const REFERENCE = new RegExp(
	`^(?<repository>${PART}(?::\\d+(?=/))?(?:/${PART})*)(?::(?<tag>\\w[\\w.-]{0,127}))?(?<digest>@sha256:[0-9a-f]{64})?$`,
);

/** @throws {InvalidArgumentError} The text does not name one version of an image. */
export function parseImage(text: string): string {
	const { repository, tag = 'latest', digest } = REFERENCE.exec(text)?.groups ?? {};
	if (repository === undefined) {
		throw new InvalidArgumentError('Write an image such as registry.example/shop:1.4.0.');
	}
	if (tag !== 'latest' || digest !== undefined) return text;
	throw new InvalidArgumentError(
		`The tag 'latest' changes its meaning, so nothing could be rolled back. Name a version, such as ${repository}:1.4.0.`,
	);
}

/** Returns a valid image without its version. */
export function repositoryOf(image: string): string {
	return REFERENCE.exec(image)?.groups?.repository ?? image;
}
