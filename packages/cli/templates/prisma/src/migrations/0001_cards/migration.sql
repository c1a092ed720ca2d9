-- CreateTable
CREATE TABLE "cards" (
    "card" TEXT NOT NULL,
    "balance_minor" INTEGER NOT NULL,

    CONSTRAINT "cards_pkey" PRIMARY KEY ("card")
);
