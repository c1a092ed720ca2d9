CREATE TABLE "cards" (
	"card" text PRIMARY KEY NOT NULL,
	"balance_minor" integer NOT NULL
);
