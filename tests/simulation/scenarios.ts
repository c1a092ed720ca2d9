import type { Report, World } from '@flotilla/simulator';

export type Calls = (world: World) => Promise<unknown>;

export function namesOf({ failures, warnings }: Report): string[] {
	return [...failures, ...warnings].map(({ name }) => name);
}
