CREATE TABLE `chats` (
	`id` text PRIMARY KEY NOT NULL,
	`mode` text DEFAULT 'plain'
);
--> statement-breakpoint
CREATE TABLE `messages` (
	`id` text PRIMARY KEY NOT NULL,
	`chat` text NOT NULL,
	`body` text DEFAULT 'a',
	FOREIGN KEY (`chat`) REFERENCES `chats`(`id`) ON UPDATE no action ON DELETE cascade
);
