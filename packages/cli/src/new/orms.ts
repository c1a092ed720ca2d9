/** The query library of a new project. */
export type OrmName = 'drizzle' | 'kysely' | 'prisma';

/** The additions of a query library to a new project, besides the files in the template of its name. */
export interface Orm {
	/** A test keeps the versions equal to those of this repository. */
	readonly dependencies: Readonly<Record<string, string>>;
	readonly devDependencies?: Readonly<Record<string, string>>;
	/** The packages that it brings with an install script. All work without it. */
	readonly installScripts?: readonly string[];
	readonly scripts?: Readonly<Record<string, string>>;
	/** For the README: how to change a table. */
	readonly workflow: string;
	/** For the README: the part of `pay` without which a card can be overdrawn. */
	readonly guard: string;
}

export const ORMS: Readonly<Record<OrmName, Orm>> = {
	drizzle: {
		dependencies: { 'drizzle-orm': '~0.45.4' },
		devDependencies: { 'drizzle-kit': '^0.31.11' },
		installScripts: ['esbuild'],
		scripts: { migration: 'drizzle-kit generate' },
		workflow:
			'To change a table, edit `src/schema.ts` and run `npm run migration`. It writes the next file of `src/migrations`.',
		guard: ', gte(table.balanceMinor, amountMinor)',
	},
	kysely: {
		dependencies: { kysely: '~0.29.10' },
		workflow:
			'To change a table, add the next `.sql` file to `src/migrations`, and edit `src/tables.ts`.',
		guard: ".where('balanceMinor', '>=', amountMinor)",
	},
	prisma: {
		dependencies: { '@prisma/adapter-pg': '~7.10.1', '@prisma/client': '~7.10.1' },
		devDependencies: { prisma: '~7.10.1' },
		installScripts: ['@prisma/engines', 'prisma'],
		scripts: { generate: 'prisma generate', migration: 'prisma migrate dev --create-only' },
		workflow:
			'To change a table, edit `src/schema.prisma`. `npm run generate` writes the client into `src/generated`, which is part of the sources.\n' +
			'`npm run migration` writes the next migration; it needs the scratch database that `prisma.config.ts` names.',
		guard: ', balanceMinor: { gte: amountMinor }',
	},
};
