"""Documents in vaults, with an agent in a process of its own."""

import asyncio
import gc
import importlib.util
import random
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import myelin
from myelin import MyelinError
from myelin.sync import Agent as SyncAgent

HAS_PYCRDT = importlib.util.find_spec("pycrdt") is not None
if HAS_PYCRDT:
    from pycrdt import Array, Doc, Text, UndoManager

    from myelin._merged_updates import MergedUpdates
    from myelin.documents import open_document

PATIENCE = 60
needs_pycrdt = unittest.skipUnless(HAS_PYCRDT, "Python lacks pycrdt")


def text_of(document):
    return document.doc.get("text", type=Text)


async def write(document, text, at=None):
    shared = text_of(document)
    shared.insert(len(shared) if at is None else at, text)
    await document.save()


async def stored_text(vault, name="plan"):
    async with await open_document(vault, name) as document:
        return str(text_of(document))


class Installation(unittest.TestCase):
    def test_without_pycrdt_the_import_says_what_to_install(self):
        with mock.patch.dict(sys.modules, {"pycrdt": None}):
            for name in ("myelin.documents", "myelin._merged_updates"):
                sys.modules.pop(name, None)
            with self.assertRaisesRegex(ImportError, "pip install 'pycrdt"):
                importlib.import_module("myelin.documents")


@needs_pycrdt
class Merging(unittest.TestCase):
    def test_updates_in_any_order_and_snapshots_of_any_part_give_the_same_text(self):
        for seed in range(300):
            chance = random.Random(seed)
            updates = self.edit(chance)
            ordered, shuffled, summarised = Doc(), MergedUpdates(), MergedUpdates()
            for update in updates:
                ordered.apply_update(update)
            chance.shuffle(updates)
            for update in updates:
                shuffled.apply([update])
            while len(updates) > 1:
                part = MergedUpdates()
                part.apply([updates.pop() for _ in range(chance.randint(2, len(updates)))])
                updates.insert(chance.randint(0, len(updates)), part.encode())
            summarised.apply(updates)
            expected = str(ordered.get("text", type=Text))
            self.assertEqual([str(text_of(shuffled)), str(text_of(summarised))], [expected] * 2, seed)

    def edit(self, chance):
        docs, updates = [Doc(client_id=number + 1) for number in range(3)], []
        for letter in "abcdefghijklmn":
            doc = chance.choice(docs)
            text = doc.get("text", type=Text)
            for update in updates if chance.random() < 0.5 else ():
                doc.apply_update(update)
            subscription = doc.observe(lambda event: updates.append(event.update))
            if len(text) > 2 and chance.random() < 0.4:
                start = chance.randrange(len(text) - 1)
                del text[start : start + 2]
            else:
                text.insert(chance.randint(0, len(text)), letter * 3)
            doc.unobserve(subscription)
        return updates


@needs_pycrdt
class Documents(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "alice"
        cls.owner = cls.enterClassContext(SyncAgent(cls.home, name="alice"))

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.agent = await self.enterAsyncContext(myelin.Agent(self.home))
        self.vault = await self.agent.vault.create(self._testMethodName[:60].replace("_", "-") + "0")

    async def open(self, name="plan"):
        return await self.enterAsyncContext(await open_document(self.vault, name))

    async def test_concurrent_additions_and_snapshots_merge(self):
        first, second = await self.open(), await self.open()
        first.doc.get("steps", type=Array).append("build")
        second.doc.get("steps", type=Array).append("test")
        await asyncio.gather(first.snapshot(), second.snapshot())
        for document in (first, second):
            self.assertTrue(await document.wait(PATIENCE))
            await document.refresh()
            self.assertEqual(sorted(document.doc.get("steps", type=Array)), ["build", "test"])

    async def test_undo_takes_back_only_own_edits(self):
        own, other = await self.open(), await self.open()
        undoing = UndoManager(scopes=[text_of(own)])
        await write(own, "mine. ")
        await other.refresh()
        await write(other, "theirs.")
        await own.refresh()
        undoing.undo()
        await own.save()
        self.assertEqual(await stored_text(self.vault), "theirs.")

    async def test_an_update_that_arrives_in_an_open_transaction_is_no_part_of_it(self):
        own, other = await self.open(), await self.open()
        undoing = UndoManager(scopes=[text_of(own)])
        async with own.doc.transaction():
            text_of(own).insert(0, "mine.")
            await write(other, "theirs.")
            with self.assertRaisesRegex(RuntimeError, "a transaction of the document is open"):
                await own.refresh()
        self.assertTrue(await own.wait(PATIENCE))
        undoing.undo()
        self.assertEqual(str(text_of(own)), "theirs.")

    async def test_relayed_edits_that_wait_for_text_of_the_vault_are_stored(self):
        editor, updates = Doc(), []
        text = editor.get("text", type=Text)
        subscription = editor.observe(lambda event: updates.append(event.update))
        text.insert(0, "first")
        text.insert(5, " second")
        del text[0:2]
        editor.unobserve(subscription)

        def relay_blocking():
            with open_document(self.owner.vault.open(self.vault.id), "blocking") as server:
                for update in updates[1:]:
                    server.doc.apply_update(update)

        await asyncio.to_thread(relay_blocking)
        server = await self.open()
        for update in updates[1:]:
            server.doc.apply_update(update)
        for name in ("plan", "blocking"):
            await self.vault.set(f"{name}/yjs-{'1' * 32}-0-1", updates[0])
        await server.refresh()
        self.assertEqual(str(text_of(server)), "rst second")
        await server.save()
        for name in ("plan", "blocking"):
            self.assertEqual(await stored_text(self.vault, name), "rst second")

    async def test_wait_ignores_own_edits(self):
        plan = await self.open()
        store = self.vault.set

        async def confirm_late(key, value):
            await store(key, value)
            await asyncio.sleep(0.3)

        with mock.patch.object(self.vault, "set", confirm_late):
            await write(plan, "mine")
        self.assertFalse(await plan.wait(0))

    async def test_a_snapshot_drops_deleted_text_and_keeps_waiting_updates(self):
        plan = await self.open()
        for text in ("open secret", " one", " two"):
            await write(plan, text)
            await asyncio.sleep(0.002)
        del text_of(plan)[4:11]
        await plan.aclose()
        late = (await self.vault.keys())[1]
        value = await self.vault.get(late)
        await self.vault.delete(late)
        await (await self.open()).snapshot()
        [key] = await self.vault.keys()
        self.assertNotIn(b"secret", await self.vault.get(key))
        await self.vault.set(late, value)
        self.assertEqual(await stored_text(self.vault), "open one two")

    async def test_a_snapshot_is_taken_after_256_updates(self):
        plan = await self.open()
        for _ in range(260):
            await write(plan, ".")
        await plan.aclose()
        self.assertLessEqual(len(await self.vault.keys()), 5)
        self.assertEqual(await stored_text(self.vault), "." * 260)

    async def test_an_edit_that_was_not_stored_is_stored_with_the_next(self):
        plan = await self.open()
        with mock.patch.object(self.vault, "set", side_effect=OSError("the disk is full")):
            with self.assertRaises(OSError), self.assertNoLogs("myelin"):
                await write(plan, "one")
            with self.assertLogs("myelin") as logs:
                text_of(plan).insert(3, " two")
                while not logs.records:
                    await asyncio.sleep(0.01)
        await write(plan, " three")
        self.assertEqual(await stored_text(self.vault), "one two three")
        with plan.doc.transaction(), self.assertRaisesRegex(RuntimeError, "transaction"):
            await plan.save()
        await plan.aclose()
        with self.assertRaisesRegex(MyelinError, "is closed"):
            await write(plan, " late")

    async def test_invalid_updates_are_logged_and_kept(self):
        await self.vault.set(f"plan/yjs-{'1' * 32}-0-1", b"hello world")
        await self.vault.set(f"plan/yjs-{'2' * 32}-0-1", "no bytes")
        with self.assertLogs("myelin") as logs:
            plan = await self.open()
            await write(plan, "sound")
            await plan.snapshot()
            self.assertEqual(len(logs.records), 2)
            self.assertEqual(await stored_text(self.vault), "sound")
        self.assertEqual(len(await self.vault.keys()), 3)

    async def test_an_edit_stores_dropped_text_again_but_no_deleted_document(self):
        plan, notes = await self.open(), await self.open("plan/notes")
        await write(plan, "one")
        [first] = await self.vault.keys()
        await write(plan, " two")
        await self.vault.delete(first)
        await plan.refresh()
        await write(plan, " three")
        self.assertEqual(await stored_text(self.vault), "one two three")
        await write(notes, "kept")
        await (await self.open()).delete()
        await plan.refresh()
        for call in (write(plan, " more"), plan.aclose()):
            with self.assertRaisesRegex(MyelinError, "was deleted"):
                await call
        self.assertEqual(len(await self.vault.keys()), 1)

    async def test_a_blocking_document_changes_only_in_its_own_thread(self):
        def edit():
            threads = set()
            vault = self.owner.vault.open(self.vault.id)
            with open_document(vault, "plan") as first, open_document(vault, "plan") as second:
                subscription = second.doc.observe(lambda _: threads.add(threading.get_ident()))
                text_of(first).insert(0, "unawaited")
                self.assertTrue(second.wait(PATIENCE))
                self.assertEqual(str(text_of(second)), "unawaited")
                second.doc.unobserve(subscription)
                text_of(second).insert(0, "an ")
                second.snapshot()
                first.refresh()
                text_of(first).insert(12, " edit")
            self.assertEqual(threads, {threading.get_ident()})
            with self.assertRaisesRegex(MyelinError, "is closed"):
                first.save()

        with mock.patch.object(sys, "unraisablehook") as unraisable:
            await asyncio.to_thread(edit)
            gc.collect()
        unraisable.assert_not_called()
        self.assertEqual(await stored_text(self.vault), "an unawaited edit")
