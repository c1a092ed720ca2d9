import type { App } from 'flotilla';

const UNLISTED = /(?<=The registry lists no instance of )[\w-]+(?=@)/g;

/** Returns the remedy if an error is about services that the app does not have. The platform only advises a retry. */
export function missingServicesRemedy(message: string, { services }: App): string | undefined {
	const missing = [...new Set(message.match(UNLISTED))].filter(
		(name) => !services.some(({ contract }) => contract.name === name),
	);
	if (missing.length === 0) return undefined;
	return `The app has no service '${missing.join("' or '")}'. Add it to the list of \`app()\`.`;
}
