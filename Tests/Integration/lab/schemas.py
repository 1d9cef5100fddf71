"""The commands and the JSON Schemas, as `holdfast-reference` gives them."""

import json
import re

from lab.commands import run


def close(node):
    """The published schemas allow the fields of later versions. This version must print none that they lack."""
    return {**node, "additionalProperties": False} if node.get("type") == "object" and "properties" in node else node


class Schemas:
    def __init__(self, programs, folder):
        from jsonschema import Draft202012Validator

        self.commands = re.findall(r"^### holdfast (.*)", run(programs / "holdfast-reference").stdout, re.M)
        run(programs / "holdfast-reference", "--schemas", folder)
        # The commands of which an answer was checked.
        self.validators, self.seen, self.faults = {}, set(), []
        for command in self.commands:
            if (file := folder / f"{command.replace(' ', '-')}.schema.json").exists():
                self.validators[command] = Draft202012Validator(json.loads(file.read_text(), object_hook=close))

    def command_of(self, line):
        return next((command for command in self.commands if f"{line} ".startswith(f"{command} ")), None)

    def knows(self, line):
        """Whether the line begins with a command, or names a group of them."""
        return self.command_of(line) or any(command.startswith(f"{line} ") for command in self.commands)

    def check(self, line, text):
        """`text` is all that the command has printed with --json: no, one or several documents."""
        command = self.command_of(line)
        while text := text.lstrip():
            if text[0] not in "{[":
                return self.faults.append(f"'{line} --json' prints text: {text}")
            document, end = json.JSONDecoder().raw_decode(text)
            for error in self.validators[command].iter_errors(document):
                self.faults += [f"{line}: {cause.json_path}: {cause.message[:300]}" for cause in error.context]
            self.seen.add(command)
            text = text[end:]
