<?xml version="1.0" encoding="utf-8"?>
<!-- What a program of this commit no longer finds without being compiled again. Lead(TimeSpan) is now an extension
     method: as an overload it kept sources of 0.3.0 from compiling. -->
<Suppressions>
  <Suppression><DiagnosticId>CP0002</DiagnosticId><Target>M:Quorum.Managed.Testing.FakeLeaderElection.Lead(System.TimeSpan)</Target></Suppression>
</Suppressions>
