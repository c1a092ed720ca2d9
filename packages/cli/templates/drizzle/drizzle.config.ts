// The settings of drizzle-kit. It only writes migrations: the service applies them when it starts.
export default {
	dialect: 'postgresql',
	schema: './src/schema.ts',
	out: './src/migrations',
};
