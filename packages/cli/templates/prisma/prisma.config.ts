// The settings of Prisma's commands. They only write migrations: the service applies them when it starts.
export default {
	schema: 'src/schema.prisma',
	migrations: { path: 'src/migrations' },
	// A scratch database in which Prisma Migrate compares the migrations with the models.
	datasource: {
		url: process.env.DATABASE_URL ?? 'postgres://postgres@127.0.0.1:5432/prisma_scratch',
	},
};
