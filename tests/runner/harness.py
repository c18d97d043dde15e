"""What the scripts that compare releases share: a private cluster, and the builds of a release."""
import contextlib
import os
import pathlib
import subprocess
import sys
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
FORMER = 'ac0985e6'  # 0.11.1, the previous release

PROJECT = """<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <RollForward>Major</RollForward>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <InvariantGlobalization>true</InvariantGlobalization>
    <GenerateDependencyFile>false</GenerateDependencyFile>
  </PropertyGroup>
  <ItemGroup>
    <Compile Include="{sources}/*.cs" />
    <FrameworkReference Include="Microsoft.AspNetCore.App" />
    <Reference Include="{libraries}/Quorum.Managed*.dll" Private="false" />
  </ItemGroup>
</Project>
"""


def fail(code, message):
    print(f'{pathlib.Path(sys.argv[0]).name}: {message}', file=sys.stderr)
    sys.exit(code)


def run(*command, **options):
    result = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            text=True, check=False, **options)
    if result.returncode != 0:
        fail(2, f'{" ".join(result.args)} has failed:\n{result.stdout}')


def cluster(*words):
    run(ROOT / 'tests/cluster', *words)


@contextlib.contextmanager
def private_cluster(folder, nodes=3, **settings):
    """A cluster with corosync's own timing. The settings are variables of tests/cluster."""
    # The programs must reach this cluster, and no other. A lane finds processes that are left by QUORUM_TEST_LANE.
    for name in list(os.environ):
        if name.upper().startswith(('QUORUM_', 'CLUSTER_')) and name != 'QUORUM_TEST_LANE':
            del os.environ[name]
    os.environ.update({'CLUSTER_TOKEN': 'default', 'CLUSTER_TIMEOUT': '120', **settings, 'CLUSTER_DIR': str(folder)})
    # The guard removes the cluster when this process ends in any way.
    with subprocess.Popen([ROOT / 'tests/cluster', 'guard'], stdin=subprocess.PIPE, start_new_session=True):
        cluster('up', nodes)
        yield


def build(project, *options):
    run('dotnet', 'build', project, '-c', 'Release', '-p:RunAnalyzers=false', '-v', 'quiet', *options)


def output(checkout, project):
    framework = ElementTree.parse(checkout / 'Directory.Build.props').findtext('*/TargetFramework')
    return checkout / f'src/Quorum.Managed.{project}/bin/Release/{framework}'


def check_out(release, projects):
    """The folder of a release in which these projects are built."""
    if os.path.isdir(release):
        checkout = pathlib.Path(release).resolve()
        for project in projects:
            if not output(checkout, project).is_dir():
                fail(2, f'build it first: dotnet build {checkout}/src/Quorum.Managed.{project} -c Release')
        return checkout

    checkout = ROOT / 'artifacts/releases' / release
    if not checkout.is_dir():
        archive = subprocess.run(['git', '-C', ROOT, 'archive', release], capture_output=True, check=False)
        if archive.returncode != 0:
            fail(3, f'the git history lacks {release}. In a shallow clone, run: git fetch --unshallow')
        # After an interruption, half of the files must not count as the release.
        unfinished = checkout.with_name(f'{checkout.name}.unfinished')
        unfinished.mkdir(parents=True, exist_ok=True)
        # BenchmarkDotNet searches the whole clone for its project, and refuses to choose between two.
        left_out = ['--exclude=Harness.csproj', '--exclude=Quorum.Managed.Benchmarks.csproj']
        subprocess.run(['tar', '-x', '-C', unfinished, *left_out], input=archive.stdout, check=True)
        unfinished.rename(checkout)
    for project in projects:
        if not (output(checkout, project) / ('quorum.dll' if project == 'Cli' else 'Quorum.Managed.dll')).exists():
            build(checkout / f'src/Quorum.Managed.{project}')
    return checkout
