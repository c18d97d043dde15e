#!/usr/bin/env python3
"""Copies the packages' assemblies and their documentation to a folder, for docfx.

docfx warns of a parameter that a member documents itself and inherits too. That is good C# documentation: the compiler
asks for the own ones where only some are inherited. So the copy has only the inherited one of the two.
"""
import json
import pathlib
import re
import shutil
import sys

target = pathlib.Path(sys.argv[1])
target.mkdir(parents=True)
MEMBER = re.compile(r'<member name="([^"]*)">(.*?)</member>', re.DOTALL)
PARAM = re.compile(r'<param name="([^"]*)">.*?</param>\s*', re.DOTALL)


def without_inherited(member, members):
    source = re.search(r'<inheritdoc cref="([^"]*)"', member.group(2))
    inherited = set(PARAM.findall(members.get(source.group(1), ""))) if source else set()
    return PARAM.sub(lambda param: "" if param.group(1) in inherited else param.group(0), member.group(0))


def packages_of(restored):
    """The assemblies of the packages that a project was compiled with."""
    restored = json.loads(restored.read_text(encoding="utf-8"))
    for packages in restored["targets"].values():
        for package, assets in packages.items():
            for asset in assets.get("compile", {}) if assets["type"] == "package" else ():
                for folder in restored["packageFolders"]:
                    file = pathlib.Path(folder, restored["libraries"][package]["path"], asset)
                    if file.suffix == ".dll" and file.exists():
                        yield file


for assembly in map(pathlib.Path, sys.argv[2:]):
    for file in [*assembly.parent.glob("*.dll"), *packages_of(assembly.parents[3] / "obj/project.assets.json")]:
        shutil.copy(file, target)
    documentation = assembly.with_suffix(".xml").read_text(encoding="utf-8")
    members = dict(MEMBER.findall(documentation))
    text = MEMBER.sub(lambda member: without_inherited(member, members), documentation)
    (target / assembly.with_suffix(".xml").name).write_text(text, encoding="utf-8")
